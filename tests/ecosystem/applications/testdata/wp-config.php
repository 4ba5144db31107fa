<?php
define('WP_HOME', getenv('SITE_URL'));
define('WP_SITEURL', getenv('SITE_URL'));
define('DB_HOST', 'localhost:' . getenv('DB_SOCKET'));
define('DB_NAME', getenv('DB_NAME'));
define('DB_USER', 'test');
define('DB_PASSWORD', '');
$table_prefix = 'wp_';

// WordPress must send no request and no mail.
define('DISABLE_WP_CRON', true);
define('AUTOMATIC_UPDATER_DISABLED', true);
define('WP_HTTP_BLOCK_EXTERNAL', true);
require_once ABSPATH . 'wp-includes/plugin.php';
add_filter('pre_http_request', fn() => new WP_Error('offline', 'This site sends no requests.'));
add_filter('pre_wp_mail', fn() => true);
// It would look up the host name of a comment's author for that mail.
add_filter('notify_post_author', fn() => false);
add_filter('notify_moderator', fn() => false);

require_once ABSPATH . 'wp-settings.php';
