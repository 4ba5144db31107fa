<?php
// A must-use plug-in that purges a saved post, as plug-ins for Varnish do. It omits the port from Host, like many of them.
function purge_from_cache($url, $method) {
    remove_all_filters('pre_http_request'); // WP_HTTP_BLOCK_EXTERNAL still allows only this site
    $headers = ['Host' => parse_url($url, PHP_URL_HOST), 'X-Purge-Method' => $method, 'X-Purge-Secret' => 'the-secret-of-the-plug-in'];
    wp_remote_request($url, ['method' => 'PURGE', 'headers' => $headers]);
    add_filter('pre_http_request', fn() => new WP_Error('offline', 'This site sends no requests.'));
}

add_action('save_post_post', fn($id) => purge_from_cache(get_permalink($id), 'default'));
add_action('update_option_blogname', fn() => purge_from_cache(home_url('/.*'), 'regex'));
