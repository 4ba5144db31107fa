package web_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/cocache/cocache/tests/servicetest"
)

const tenantConfig = `
version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }
redis: { mode: embedded, command-timeout: 20s }
shutdown: { delay: 0s }
deploy: { key: "${KEY}" }
namespaces:
  shop:
    storage: { max-bytes: 1MiB }
    loader: { deployable: true, js: { inline: "export const load = () => 1" }, limits: { timeout: 20s } }
  plain: { type: cache }
`

// markup must appear on the page exactly as it is written here.
const markup = `<img src=x onerror=alert(1)>`

const tenantLoader = `
const rows = { ["` + markup + `"]() { throw new Error("<b>broken</b>") } }
export function load(key) {
  console.log("loading", key)
  return key === "broken" ? Object.values(rows)[0]() : "x".repeat(100000)
}`

// TestTenantCards shows a real instance's deployments, logs, quota and keys.
func TestTenantCards(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and starts the service")
	}
	browser := browser(t)
	dir := t.TempDir()
	shell := servicetest.Shell{Dir: dir, Env: []string{"KEY=" + strings.Repeat("k", 32), "XDG_CACHE_HOME=" + dir, "XDG_STATE_HOME=" + dir}}
	instance := shell.Serve(t, servicetest.Build(t), servicetest.WriteFile(t, dir, "config.yaml", tenantConfig))
	send := func(request, body string, headers ...string) servicetest.Response {
		return servicetest.Do(t, instance.HTTP, strings.Replace(request, " ", " /v1/namespaces/shop/", 1), body, headers...)
	}
	p := open(t, browser, &service{Server: &httptest.Server{URL: "http://" + instance.Admin}}, "#/namespaces/shop")
	shows := func(card string, texts ...string) {
		t.Helper()
		for _, text := range texts {
			p.until(fmt.Sprintf(`document.querySelector(%q)?.checkVisibility() && document.querySelector(%[1]q).innerText.replaceAll(/\s+/g, " ").includes(%q)`, card, text))
		}
	}
	shows("#deployments", "Nothing has been deployed yet.")

	if response := send("POST deployments", tenantLoader, "Content-Type: text/javascript"); response.Status >= http.StatusMultipleChoices {
		t.Fatal(response.Body)
	}
	shows("#deployments", "Version 1 runs on 1 of 1 instances.", "– js, ", "current") // the dash stands for no token

	send("GET keys/a%2F..%2F%C3%A9", "")
	send("GET keys/broken", "", "X-Request-Id: <i>mine</i>")
	shows("#logs", "loading a/../é", "<b>broken</b>", "at "+markup, "request <i>mine</i> · version 1")
	shows("#storage", "KiB of 1.00 MiB (9.6 %)")
	if n := value[int](p, `document.querySelectorAll("#logs li").length`); n != 3 {
		t.Errorf("the log shows %d entries, want each of 3 once", n)
	}

	for key, state := range map[string]string{"a/../é": "value", markup: "nothing", "..": "nothing"} {
		value[string](p, fmt.Sprintf(`document.querySelector("#lookup input").value = %q`, key))
		p.do(chromedp.Click(chromedp.CSS("#lookup button")))
		shows("#lookup", "key "+key+" next read", "l1.state "+state)
	}
	if n := value[int](p, `document.querySelectorAll(".card :is(img, b, i)").length`); n != 0 {
		t.Errorf("tenant text became %d elements", n)
	}
	p.size(400, 800)
	p.until(`document.documentElement.scrollWidth <= innerWidth`)

	send("POST deployments/rollback", "")
	shows("#deployments", "Version 2 runs on 1 of 1 instances.", "configured loader – rollback to 0")
	send("POST deployments?try=new", tenantLoader, "Content-Type: text/javascript")
	shows("#logs", `key "new" · trial`)

	value[string](p, `location.hash = "#/namespaces/plain"`)
	p.until(`document.querySelector("h1").textContent === "plain" && [...document.querySelectorAll(".card")].filter((card) => !card.hidden).map((card) => card.id).join() === "lookup"`)
}
