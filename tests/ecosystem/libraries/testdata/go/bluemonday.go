//case:key <p onclick="steal()">Hello <b>Zoë</b><script>alert(1)</script></p>
//case:key <a href="javascript:steal()">one</a> <a href="https://example.com/?a=1&b=2">two</a>

package main

import "github.com/microcosm-cc/bluemonday"

func load(key string) ([]byte, error) {
	return bluemonday.UGCPolicy().SanitizeBytes([]byte(key)), nil
}
