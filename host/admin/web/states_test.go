package web_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/figures"
	"github.com/cocache/cocache/host/problem"
)

// askForToken asks when the service does, again after a wrong one, and keeps it nowhere.
func askForToken(t *testing.T, browser context.Context) {
	s := serve(t, shop())
	s.token = "right-one"
	p := open(t, browser, s, "")
	for _, token := range []string{"wrong", "right-one"} {
		p.until(`document.querySelector("dialog input")?.value === ""`)
		p.do(chromedp.KeyEvent(kb.Escape), chromedp.KeyEvent(token+kb.Enter))
	}
	p.until(`document.querySelectorAll("tbody a").length === 12`)
	kept := value[string](p, `JSON.stringify([localStorage, sessionStorage, document.cookie, location.href, history.state, document.documentElement.outerHTML])`)
	if strings.Contains(kept, "right-one") {
		t.Error("the token is kept in", kept)
	}
	p.do(chromedp.Reload())
	p.until(`document.querySelector("dialog input")`)
}

// failedReload shows what is wrong with a configuration until a good one is read.
func failedReload(t *testing.T, browser context.Context) {
	s := serve(t, shop())
	p := open(t, browser, s, "")
	p.until(`document.querySelector(".reload").hidden`)
	s.with(func() {
		s.reload = &admin.Reload{At: epoch, Errors: []problem.Fault{
			{File: "config.yaml", Line: 12, Column: 5, Path: "namespaces.users.ttl", Message: "0s: must be longer"},
			{Path: "listen.http.address", Message: "needs a restart"},
		}}
	})
	p.until(`document.querySelectorAll(".reload li").length === 2`)
	said := value[string](p, `document.querySelector(".reload").innerText`)
	for _, want := range []string{"configuration 7 is still active", "config.yaml:12:5", "namespaces.users.ttl", "0s: must be longer", "listen.http.address"} {
		if !strings.Contains(said, want) {
			t.Errorf("%q is not in %q", want, said)
		}
	}
	s.with(func() { s.reload = &admin.Reload{At: epoch, OK: true} })
	p.until(`document.querySelector(".reload").hidden`)
}

// degrade says why the service is not as it should be.
func degrade(t *testing.T, browser context.Context) {
	s := serve(t, shop())
	p := open(t, browser, s, "")
	p.until(`document.querySelector(".sign.ready")`)
	s.with(func() { s.down = true })
	p.until(`document.querySelector(".sign.degraded")`)
	top := value[string](p, `document.querySelector(".top").innerText.replaceAll(/\s+/g, " ")`)
	if want := "Degraded: Redis does not answer Redis down Subscription down"; !strings.Contains(top, want) {
		t.Errorf("the top says %q, not %q", top, want)
	}
}

// rest asks nothing while nobody sees the page.
func rest(t *testing.T, browser context.Context) {
	s := serve(t, shop())
	p := open(t, browser, s, "")
	p.updates(s, 3)
	value[bool](p, `Object.defineProperty(document, "hidden", { value: true, configurable: true }) && true`)
	time.Sleep(100 * time.Millisecond) // a question may be under way
	before := s.questions()
	time.Sleep(10 * time.Second / speed)
	if after := s.questions(); after != before {
		t.Errorf("%d questions by a page that nobody sees", after-before)
	}
	value[bool](p, `delete document.hidden && document.dispatchEvent(new Event("visibilitychange"))`)
	p.updates(s, 2)
}

// loseConnection says so, leaves a gap in the curves and goes on.
func loseConnection(t *testing.T, browser context.Context) {
	s := serve(t, shop())
	p := open(t, browser, s, "")
	p.updates(s, 6)
	s.with(func() { s.away = true })
	p.until(`document.querySelector(".live").textContent.startsWith("Connection lost at")`)
	if got := p.panel("Reads"); !strings.Contains(got, "L2 –") {
		t.Error("without an answer the page says", got)
	}
	s.with(func() { s.away = false })
	p.until(`document.querySelector(".live").textContent === "Live"`)
	p.updates(s, 3)
	if pieces := value[int](p, `document.querySelector(".plot .curve.teal").getAttribute("d").split("M").length - 1`); pieces != 2 {
		t.Errorf("the curve has %d pieces", pieces)
	}
}

// hostileTexts stay texts, wherever they stand.
func hostileTexts(t *testing.T, browser context.Context) {
	const evil = `"><img src=x onerror=alert(1)>`
	spaces := shop()
	spaces[1].Name = evil
	spaces[1].Loader = &admin.LoaderHealth{Engine: "js", Status: "failing", LastError: &figures.Failure{At: epoch, Message: evil}}
	s := serve(t, spaces)
	s.reload = &admin.Reload{At: epoch, Errors: []problem.Fault{{File: evil, Path: evil, Message: evil}}}
	p := open(t, browser, s, "")
	p.until(`document.querySelectorAll("tbody a").length === 12`)
	p.do(chromedp.SendKeys(chromedp.CSS("input[type=search]"), "img"))
	p.until(`document.querySelectorAll("tbody a").length === 1`)
	p.do(chromedp.Click(chromedp.CSS("tbody a")))
	p.until(`document.querySelector(".fault")?.textContent.includes("onerror")`)
	if title := value[string](p, `document.querySelector("h1").textContent`); title != evil {
		t.Error("title:", title)
	}
	p.do(chromedp.Click(chromedp.CSS("button.grave")))
	p.until(`document.querySelector("dialog h2").textContent.includes("<img")`)
	if images := value[int](p, `document.querySelectorAll("img").length`); images > 0 {
		t.Error("a text became HTML")
	}
}

// lookAtNamespace opens a namespace's page, which has an address of its own.
func lookAtNamespace(t *testing.T, browser context.Context) {
	s := serve(t, shop())
	p := open(t, browser, s, "#/?name=recomm")
	p.until(`document.querySelectorAll("tbody a").length === 1`)
	p.do(chromedp.Click(chromedp.CSS("td.type"))) // anywhere in the row
	for range 2 {
		p.until(`document.querySelector("h1").textContent === "recommendations"`)
		p.until(`document.querySelector(".facts dd")?.textContent === "process"`)
		p.until(`document.querySelector(".body").innerText.includes("lease-poll.max")`)
		p.until(`document.querySelectorAll(".plot .curve[d]").length > 5`)
		if fault := value[string](p, `document.querySelector(".fault").textContent`); !strings.Contains(fault, "the model answered 503") {
			t.Error("fault:", fault)
		}
		p.do(chromedp.Reload())
	}
	s.with(func() { s.spaces = s.spaces[:3] })
	p.until(`document.querySelector(".body").textContent.includes("no namespace of this name")`)
	p.do(chromedp.Navigate(s.URL + "/#/?name=recomm"))
	p.until(`document.querySelector("input[type=search]")?.value === "recomm"`)
}

// everyType has the charts that mean something for it.
func everyType(t *testing.T, browser context.Context) {
	p := open(t, browser, serve(t, shop()), "")
	for name, want := range map[string]struct{ panels, buttons int }{
		"users": {17, 2}, "sessions": {9, 1}, "tags": {9, 1}, "users-with-organization": {0, 0},
	} {
		value[string](p, fmt.Sprintf(`location.hash = "#/namespaces/%s"`, name))
		p.until(fmt.Sprintf(`document.querySelector("h1").textContent === %q && document.querySelector(".facts dd")`, name))
		titles := value[[]string](p, `[...document.querySelectorAll("h3")].map((title) => title.textContent)`)
		if len(titles) != want.panels || want.panels < 17 && slices.Contains(titles, "Loads") {
			t.Errorf("%s has %d panels: %v", name, len(titles), titles)
		}
		sides := value[string](p, `document.querySelector(".body .empty")?.lastChild.innerText ?? ""`)
		if want.panels == 0 && sides != "It joins users and carts." {
			t.Errorf("%s: %q", name, sides)
		}
		if buttons := value[int](p, `document.querySelectorAll(".actions button").length`); buttons != want.buttons {
			t.Errorf("%s has %d buttons", name, buttons)
		}
	}
}

// fitScreens finds nothing that is wider than the screen, from a phone's to a wide one.
func fitScreens(t *testing.T, browser context.Context) {
	s := serve(t, shop())
	s.reload = &admin.Reload{At: epoch, Errors: []problem.Fault{
		{File: "tenants/shop.yaml", Line: 112, Column: 7, Path: "namespaces.products.loader.limits.max-memroy", Message: "unknown field; did you mean max-memory?"}}}
	p := open(t, browser, s, "")
	p.updates(s, 4)
	for _, fragment := range []string{"#/", "#/namespaces/recommendations", "#/namespaces/users-with-organization"} {
		value[string](p, fmt.Sprintf(`location.hash = %q`, fragment))
		for _, width := range []int64{360, 700, 1000, 1280, 1600} {
			p.size(width, 800)
			p.until(fmt.Sprintf(`innerWidth === %d`, width))
			if wide := value[int64](p, `Math.max(document.documentElement.scrollWidth, document.querySelector(".reload ul").scrollWidth)`); wide > width {
				t.Errorf("%s is %d wide on %d", fragment, wide, width)
			}
		}
	}
}

// act does nothing before it is confirmed, and says what became of it.
func act(t *testing.T, browser context.Context) {
	s := serve(t, shop())
	p := open(t, browser, s, "#/namespaces/users")
	p.until(`document.querySelectorAll(".actions button").length === 2`)
	p.do(chromedp.Click(chromedp.CSS(".actions .grave")))
	p.until(`document.querySelector("dialog h2").textContent === "Invalidate all keys of users?"`)
	p.do(chromedp.KeyEvent(kb.Enter)) // the safe answer
	p.until(`!document.querySelector("dialog")`)
	p.do(chromedp.Click(chromedp.CSS(".actions .grave")), chromedp.Click(chromedp.CSS("dialog .grave")))
	p.until(`document.querySelector(".notices").textContent.includes("users: 12034 keys invalidated")`)
	p.do(chromedp.Click(chromedp.CSS(".actions button")), chromedp.Click(chromedp.CSS("dialog .grave")))
	p.until(`document.querySelector(".notices").textContent.includes("users: local cache cleared")`)
	s.with(func() {
		if !slices.Equal(s.posts, []string{"users invalidate-all", "users clear-local"}) {
			t.Errorf("posted: %v", s.posts)
		}
		s.looks = true
	})
	p.do(chromedp.Click(chromedp.CSS(".actions button")), chromedp.Click(chromedp.CSS("dialog .grave")))
	p.until(`document.querySelector("dialog [role=alert]")?.textContent === "the token does not have the scope admin"`)
	p.do(chromedp.KeyEvent(kb.Escape))
	p.until(`document.querySelector(".notices").textContent.includes("clear local cache failed: the token does not have the scope admin")`)
}

// readInLightAndDark checks the contrast of every text and curve in both, and that nothing
// moves when numbers change.
func readInLightAndDark(t *testing.T, browser context.Context) {
	s := serve(t, shop())
	s.reload = &admin.Reload{At: epoch, Errors: []problem.Fault{{File: "config.yaml", Line: 1, Column: 1, Message: "no"}}}
	p := open(t, browser, s, "")
	p.updates(s, 5)
	value[bool](p, `(() => {
		globalThis.moved = []
		const told = ({ value, sources }) => value + " " + sources.map(({ node }) => node?.className || node?.nodeName)
		new PerformanceObserver((list) => moved.push(...list.getEntries().map(told))).observe({ type: "layout-shift" })
		return true
	})()`)
	p.updates(s, 20)
	if moved := value[[]string](p, `moved`); len(moved) > 0 {
		t.Errorf("the page moves by itself: %v", moved)
	}
	for _, fragment := range []string{"#/", "#/namespaces/recommendations"} {
		value[string](p, fmt.Sprintf(`location.hash = %q`, fragment))
		if fragment != "#/" {
			p.do(chromedp.Click(chromedp.CSS(".actions .grave"))) // whose question stays open
		}
		for _, scheme := range []string{"light", "dark"} {
			p.scheme(scheme)
			p.until(fmt.Sprintf(`matchMedia("(prefers-color-scheme: %s)").matches`, scheme))
			if faint := value[[]string](p, `import("/test/contrast.js").then(({ faint }) => faint())`); len(faint) > 0 {
				t.Errorf("%s, %s: too little contrast: %s", fragment, scheme, strings.Join(faint, "\n"))
			}
		}
	}
}
