<?php
// SPDX-License-Identifier: BSD-2-Clause
//
// WordPress takes its database from the container's environment.
foreach (['DB_HOST', 'DB_NAME', 'DB_USER', 'DB_PASSWORD'] as $name)
	define($name, getenv("WORDPRESS_$name"));
define('DB_CHARSET', 'utf8mb4');
define('WP_CONTENT_DIR', '/var/lib/wordpress/wp-content');
// Updates come with a new image, so it asks no other site for them.
define('WP_HTTP_BLOCK_EXTERNAL', true);
$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
