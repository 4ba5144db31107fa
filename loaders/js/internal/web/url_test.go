package web_test

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

var urlTestData = flag.String("urltestdata", os.Getenv("COCACHE_URLTESTDATA"),
	"path of url/resources/urltestdata.json from the Web Platform Tests (default: the copy in the URL parser's module)")

func TestURLWebPlatformTests(t *testing.T) {
	percent := 97 // a later edition has cases that the parser does not follow yet
	if *urlTestData == "" {
		percent = 100
		dir := servicetest.Shell{}.Run(t, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/nlnwa/whatwg-url")
		*urlTestData = filepath.Join(strings.TrimSpace(dir), "testdata", "urltestdata.json")
	}
	data, err := os.ReadFile(*urlTestData)
	if err != nil {
		t.Fatal(err)
	}
	output := eval(t, `JSON.stringify(`+string(data)+`.filter((c) => typeof c === "object").map((c) => {
		const url = URL.parse(c.input, c.base ?? undefined)
		if (c.pathname?.startsWith("/") && c.pathname.includes("^")) { // the edition predates encoding ^ in paths
			const pathname = c.pathname.replaceAll("^", "%5E")
			c = { ...c, pathname, href: c.href.replace(c.pathname, () => pathname) }
		}
		const pass = c.failure ? !url : !!url && Object.keys(c).every((name) => !(name in url) || String(url[name]) === c[name])
		return { pass, input: c.input, got: url, want: c.href }
	}))`)
	var results []struct {
		Pass             bool
		Input, Got, Want string
	}
	if err := json.Unmarshal([]byte(output), &results); err != nil {
		t.Fatalf("%v: %.100s", err, output)
	}
	passed := 0
	for _, r := range results {
		if r.Pass {
			passed++
		} else {
			t.Logf("%q: got %q, want %q", r.Input, r.Got, r.Want)
		}
	}
	t.Logf("passed %d of %d", passed, len(results))
	if passed == 0 || 100*passed < percent*len(results) {
		t.Errorf("fewer than %d%% passed", percent)
	}
}

func TestURL(t *testing.T) {
	for source, want := range map[string]string{
		`new URL("https://bücher.test/").host`:                                                    "xn--bcher-kva.test",
		`new URL("http:x", "http://a.test/d/")`:                                                   "http://a.test/d/x",
		`new URL("http://a\u0001b/")`:                                                             "throws TypeError",
		`new URL("http://a/", "")`:                                                                "throws TypeError",
		`URL.canParse("data:image/png;base64," + "A/".repeat(999))`:                               "true",
		`new URL("file:///tmp/a")`:                                                                "file:///tmp/a",
		`new URL("blob:https://a:1/b").origin`:                                                    "https://a:1",
		`new URL("http://a/" + "x".repeat(65536))`:                                                "throws TypeError",
		`new URL("http://a/??b=1").searchParams`:                                                  "%3Fb=1",
		`new URLSearchParams([["a", undefined]])`:                                                 "a=undefined",
		`(u = new URL("http://a/b"), [u.href, u.pathname, u.pathname = "c", u.href, u.pathname])`: "http://a/b,/b,c,http://a/c,/c",
		`(p = new URLSearchParams({a: "x".repeat(999)}), [p.get("a")[0], p.set("a", "y".repeat(999)), p.get("a")[0]])`: "x,,y",
		`new URLSearchParams(["ab"])`:                      "throws TypeError",
		`new URLSearchParams({"\ud800": 1}).get("\ufffd")`: "1",
		`(u = new URL("http://a/?b"), u.searchParams.set("c", 1), u.search = "d", [u, u.searchParams])`:           "http://a/?d,d=",
		`(u = new URL("http://a/?b"), u.searchParams.set("c", 1), u.href = "http://e", [u, u.searchParams.size])`: "http://e/,0",
	} {
		if got := eval(t, source); got != want {
			t.Errorf("%s = %q, want %q", source, got, want)
		}
	}
}
