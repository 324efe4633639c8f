/* SPDX-License-Identifier: BSD-2-Clause
 *
 * spdy_heads.c -- see spdy_heads.h. */
#include "spdy_heads.h"

#include <stdlib.h>
#include <string.h>
#include <zlib.h>

/* Words that both sides know, each behind its length, then a text: the
 * protocol's preset dictionary. */
#define W(len, word)	"\0\0\0" len word
static const char dictionary[] =
	W("\7", "options") W("\4", "head") W("\4", "post") W("\3", "put")
	W("\6", "delete") W("\5", "trace") W("\6", "accept")
	W("\16", "accept-charset") W("\17", "accept-encoding")
	W("\17", "accept-language") W("\15", "accept-ranges") W("\3", "age")
	W("\5", "allow") W("\15", "authorization") W("\15", "cache-control")
	W("\12", "connection") W("\14", "content-base")
	W("\20", "content-encoding") W("\20", "content-language")
	W("\16", "content-length") W("\20", "content-location")
	W("\13", "content-md5") W("\15", "content-range")
	W("\14", "content-type") W("\4", "date") W("\4", "etag")
	W("\6", "expect") W("\7", "expires") W("\4", "from") W("\4", "host")
	W("\10", "if-match") W("\21", "if-modified-since")
	W("\15", "if-none-match") W("\10", "if-range")
	W("\23", "if-unmodified-since") W("\15", "last-modified")
	W("\10", "location") W("\14", "max-forwards") W("\6", "pragma")
	W("\22", "proxy-authenticate") W("\23", "proxy-authorization")
	W("\5", "range") W("\7", "referer") W("\13", "retry-after")
	W("\6", "server") W("\2", "te") W("\7", "trailer")
	W("\21", "transfer-encoding") W("\7", "upgrade") W("\12", "user-agent")
	W("\4", "vary") W("\3", "via") W("\7", "warning")
	W("\20", "www-authenticate") W("\6", "method") W("\3", "get")
	W("\6", "status") W("\6", "200 OK") W("\7", "version")
	W("\10", "HTTP/1.1") W("\3", "url") W("\6", "public")
	W("\12", "set-cookie") W("\12", "keep-alive") W("\6", "origin")
	"10010120120220520630030230330430530630740240540640740840941041141241"
	"3414415416417502504505203 Non-Authoritative Information204 No Conten"
	"t301 Moved Permanently400 Bad Request401 Unauthorized403 Forbidden40"
	"4 Not Found500 Internal Server Error501 Not Implemented503 Service U"
	"navailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 "
	"Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,im"
	"age/jpg,image/gif,application/xml,application/xhtml+xml,text/plain,t"
	"ext/javascript,publicprivatemax-age=gzip,deflate,sdchcharset=utf-8ch"
	"arset=iso-8859-1,utf-,*,enq=0.";
#undef W

struct spdy_heads {
	z_stream	 z;
	int		 is_broken;
};

struct spdy_heads *
spdy_heads_new(void)
{
	struct spdy_heads *h = pin_xcalloc(1, sizeof(*h));

	h->is_broken = inflateInit(&h->z) != Z_OK;
	return (h);
}

void
spdy_heads_free(struct spdy_heads **hp)
{
	struct spdy_heads *h = *hp;

	*hp = NULL;
	if (h == NULL)
		return;
	(void)inflateEnd(&h->z);
	free(h);
}

/* ---- the block ------------------------------------------------------ */

static size_t
inflated(struct spdy_heads *h, const char *p, size_t len, char *to)
{
	int rc;

	h->z.next_in = (Bytef *)(uintptr_t)p;
	h->z.avail_in = (uInt)len;
	h->z.next_out = (Bytef *)to;
	h->z.avail_out = SPDY_HEAD_MAX;
	rc = inflate(&h->z, Z_SYNC_FLUSH);
	if (rc == Z_NEED_DICT) {
		rc = inflateSetDictionary(&h->z, (const Bytef *)dictionary,
		    sizeof(dictionary) - 1);
		if (rc == Z_OK)
			rc = inflate(&h->z, Z_SYNC_FLUSH);
	}
	/* Full means that more may be to come. */
	if ((rc != Z_OK && rc != Z_BUF_ERROR) || h->z.avail_in > 0 ||
	    h->z.avail_out == 0)
		return (0);
	return (SPDY_HEAD_MAX - h->z.avail_out);
}

static int
take_number(const char **p, const char *end, uint32_t *n)
{
	uint32_t i;

	if (end - *p < 4)
		return (0);
	for (*n = 0, i = 0; i < 4; i++)
		*n = *n << 8 | (uint8_t)*(*p)++;
	return (1);
}

static int
take_str(const char **p, const char *end, struct pin_str *s)
{
	uint32_t n;

	if (!take_number(p, end, &n) || n > (size_t)(end - *p))
		return (0);
	s->p = *p;
	s->len = n;
	*p += n;
	return (1);
}

int
spdy_heads_read(struct spdy_heads *h, const char *bytes, size_t len,
    struct spdy_head *head)
{
	const char *p = head->bytes, *end;
	uint32_t i;

	if (h->is_broken)
		return (0);
	end = p + inflated(h, bytes, len, head->bytes);
	h->is_broken = !take_number(&p, end, &head->n) ||
	    head->n > SPDY_FIELDS_MAX;
	for (i = 0; !h->is_broken && i < head->n; i++)
		h->is_broken = !take_str(&p, end, &head->field[i].name) ||
		    !take_str(&p, end, &head->field[i].value);
	h->is_broken |= p != end;
	return (!h->is_broken);
}

struct pin_str
spdy_value(const struct spdy_head *h, const char *name)
{
	uint32_t i;

	for (i = 0; i < h->n; i++)
		if (pin_str_is(h->field[i].name, name))
			return (h->field[i].value);
	return (PIN_STR_NONE);
}

/* We have nothing to say, so nothing is compressed: the head of a zlib stream,
 * a stored block of four bytes, and in them the number of fields; then an empty
 * block, without which Go's reader waits for more. */
size_t
spdy_nothing(char to[SPDY_NOTHING_MAX], int is_first)
{
	static const char block[SPDY_NOTHING_MAX] = { 0x78, 0x01,
	    0, 4, 0, (char)0xfb, (char)0xff, 0, 0, 0, 0,
	    0, 0, 0, (char)0xff, (char)0xff };
	size_t skip = is_first ? 0 : 2;

	memcpy(to, block + skip, sizeof(block) - skip);
	return (sizeof(block) - skip);
}

size_t
spdy_type_head(char to[SPDY_TYPE_HEAD_MAX], const char *type, int is_first)
{
	/* One field, its name, and three bytes of its value's length. */
	static const char field[] = "\0\0\0\1" "\0\0\0\12streamtype" "\0\0\0";
	struct pin_str value = pin_str(type);
	char value_len = (char)value.len;
	size_t stored = sizeof(field) + value.len, len = 0;
	const char block[] = { 0, (char)stored, 0, (char)~stored, (char)0xff };
	const struct pin_str parts[] = {
		{ "\x78\x01", is_first ? 2 : 0 },
		{ block, sizeof(block) },
		PIN_STR(field),
		{ &value_len, 1 },
		value,
		PIN_STR("\0\0\0\xff\xff"),
	};

	for (size_t i = 0; i < PIN_LEN(parts); i++) {
		PIN_ASSERT(len + parts[i].len <= SPDY_TYPE_HEAD_MAX);
		memcpy(to + len, parts[i].p, parts[i].len);
		len += parts[i].len;
	}
	return (len);
}
