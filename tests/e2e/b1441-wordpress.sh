#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1441-wordpress -- examples/wordpress is installed and used through its web
# pages; a post and an upload survive the deletion of both pods.
. tests/lib/e2e.sh
. tests/lib/apps.sh
need_kubectl
app_node php mariadb

as_admin() { # CURL-ARG...
	browse --cookie "$W/cookies" --cookie-jar "$W/cookies" "$@"
}

ok 'a password' k create secret generic mariadb \
    "--from-literal=password=it's a \\ secret"
ok 'the example is applied' k apply -f examples/wordpress
rolled_out mariadb wordpress
url=$(node_url wordpress)
eventually 'WordPress reaches its database' page_has weblog_title "$url"
like 'it is installed' "$(browse -d weblog_title=Logbook -d user_name=admin \
    -d admin_password=rudder -d admin_password2=rudder -d blog_public=0 \
    -d admin_email=admin@logbook.test "$url/wp-admin/install.php?step=2")" \
    '*Success!*'
ok 'the administrator logs in' as_admin -d log=admin -d pwd=rudder \
    "$url/wp-login.php"
nonce=$(as_admin "$url/wp-admin/admin-ajax.php?action=rest-nonce")
rest="$url/?_wpnonce=$nonce&rest_route=/wp/v2"

ok 'a post is published' as_admin -d status=publish -d title=Monday \
    -d 'content=Fair winds all day' "$rest/posts"
post=$(out | jq -r .link)
echo 'Course due north' > "$W/chart.txt"
ok 'a file is uploaded' as_admin -F "file=@$W/chart.txt" "$rest/media"
upload=$(out | jq -r .source_url)
ok 'visitors see the post' page_has 'Fair winds all day' "$post"

is 'both pods are deleted' "$(k delete pod -o name \
    -l 'app in (wordpress, mariadb)' | wc -l)" 2
rolled_out mariadb wordpress
eventually 'the post has survived' page_has 'Fair winds all day' "$post"
eventually 'so has the upload' page_has 'Course due north' "$upload"
app_done
