package routes_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestPurgeNeedsTheSecret(t *testing.T) {
	t.Parallel()
	const secret = "0123456789abcdef"
	site := inFrontOf(t, func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Cache-Control", "max-age=600") })
	with := func(field string) string {
		return listeners + embedded + "routes: [{ path: /, namespace: site, purge: 127.0.0.1/32" + field + " }]\n" + site
	}
	in := start(t, with(", purge-secret: "+secret))
	in.expect("GET /a", 200, "")
	in.expect("PURGE /.*", http.StatusForbidden, "X-Purge-Secret")
	in.expect("PURGE /.*", http.StatusForbidden, "", "X-Purge-Secret: "+secret+"0")
	if !isHit(in.expect("GET /a", 200, "")) {
		t.Error("a refused PURGE has invalidated")
	}
	in.expect("PURGE /a", 200, "", "X-Purge-Secret: "+secret)
	if isHit(in.expect("GET /a", 200, "")) {
		t.Error("the PURGE has not invalidated")
	}
	start(t, with(", purge-secret: ''")).expect("PURGE /a", http.StatusForbidden, "", "X-Purge-Secret: ")

	for field, warns := range map[string]bool{"": true, ", purge-secret: off": false} {
		cfg, err := load(with(field))
		check(t, err)
		if got := fmt.Sprint(cfg.Warnings); strings.Contains(got, "add a purge-secret") != warns {
			t.Errorf("%q: %s", field, got)
		}
	}
	if _, err := load(with(", purge-secret: short")); err == nil {
		t.Error("a short secret is accepted")
	}
}
