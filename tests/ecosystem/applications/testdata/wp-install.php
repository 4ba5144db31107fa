<?php
// Creates the database of a site whose code is in $argv[1].
(new mysqli('localhost', 'test', '', socket: getenv('DB_SOCKET')))->query('create database ' . getenv('DB_NAME'));

define('WP_INSTALLING', true);
require $argv[1] . '/wp-load.php';
require ABSPATH . 'wp-admin/includes/upgrade.php';
wp_install('Test site', 'ada', 'ada@example.com', true, '', 'test-password');
$wp_rewrite->set_permalink_structure('/%postname%/');
delete_option('rewrite_rules');

// Fixed dates give all sites the same pages.
$date = "'2020-01-01'";
$wpdb->query("update wp_posts set post_date = $date, post_date_gmt = $date, post_modified = $date, post_modified_gmt = $date");
$wpdb->query("update wp_comments set comment_date = $date, comment_date_gmt = $date");
