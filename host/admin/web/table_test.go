package web_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// search finds, filters and orders rows, and the address keeps what was asked for.
func search(t *testing.T, browser context.Context) {
	p := open(t, browser, serve(t, shop()), "")
	p.until(`document.querySelectorAll("tbody a").length === 12`)
	p.slash()
	p.do(chromedp.KeyEvent("sers"))
	p.until(`document.querySelectorAll("tbody a").length === 2`)
	p.do(chromedp.Click(chromedp.CSS("th.name button")))
	want := []string{"users", "users-with-organization"}
	if got := p.rows(); !slices.Equal(got, want) {
		t.Errorf("by name: %v", got)
	}
	p.do(chromedp.Click(chromedp.CSS("th.name button")))
	slices.Reverse(want)
	if got := p.rows(); !slices.Equal(got, want) {
		t.Errorf("by name, from the last: %v", got)
	}
	p.do(chromedp.Reload())
	p.until(`document.querySelectorAll("tbody a").length === 2`)
	if got := p.rows(); !slices.Equal(got, want) {
		t.Errorf("loaded again: %v", got)
	}

	p.slash() // which selects what is there
	p.do(chromedp.KeyEvent(kb.Backspace), chromedp.Click(chromedp.CSS("input[type=checkbox]")))
	p.until(`document.querySelectorAll("tbody a").length === 2`)
	if got := p.rows(); !slices.Equal(got, []string{"recommendations", "products"}) {
		t.Errorf("with errors: %v", got)
	}
	p.slash()
	p.do(chromedp.KeyEvent("no such thing"))
	p.until(`document.querySelector(".tools [role=status]").textContent.startsWith("0 of 12")`)
}

// slash presses the key that leads to the search, which must not write it there too.
func (p tab) slash() {
	p.Helper()
	slash := input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Key: "/", Text: "/"}
	if _, err := chromedp.Call(p.ctx, input.DispatchKeyEvent, slash); err != nil {
		p.Fatal(err)
	}
}

// crowded shows a thousand namespaces: the document holds a screenful, updates are cheap and
// leave out what is off the screen, and a row stays under the pointer although others overtake it.
func crowded(t *testing.T, browser context.Context) {
	s := serve(t, crowd(1000))
	p := open(t, browser, s, "")
	p.until(`document.querySelector(".tools [role=status]").textContent.startsWith("1000 namespaces")`)
	if elements := value[int](p, `document.querySelectorAll("*").length`); elements > 1200 {
		t.Errorf("%d elements", elements)
	}
	value[bool](p, `scrollTo(0, 1e6), true`)
	p.until(`document.querySelector("tbody tr:nth-last-child(2)").getAttribute("aria-rowindex") === "1001"`)
	p.updates(s, 1)
	last := p.panel("Reads")
	p.updates(s, 3)
	if now := p.panel("Reads"); now != last {
		t.Errorf("a chart that nobody sees goes on from %s to %s", last, now)
	}
	value[bool](p, `scrollTo(0, 0), true`)
	p.until(`document.querySelector("tbody tr:nth-child(2)").getAttribute("aria-rowindex") === "2"`)
	moment, _, _ := strings.Cut(last, ": ")
	p.until(fmt.Sprintf(`!document.querySelector('[aria-label="Reads, time cursor"]').ariaValueText.startsWith(%q)`, moment))

	p.do(chromedp.MouseEvent("mouseMoved", 300, 700))
	before := p.rows()
	s.with(func() {
		for i, space := range s.spaces {
			space.base = float64(i) * 1000 // the last are the busiest now
		}
	})
	p.updates(s, 5)
	if got := p.rows(); !slices.Equal(got, before) {
		t.Error("rows moved under the pointer")
	}
	p.do(chromedp.MouseEvent("mouseMoved", 300, 20))
	p.updates(s, 2)
	if got := p.rows(); slices.Equal(got, before) {
		t.Error("rows are not sorted again when the pointer has left")
	}
	p.measure(s)
}

// updates waits for the page to have asked n times more.
func (p tab) updates(s *service, n int) {
	p.Helper()
	end := s.questions() + n + 1
	for s.questions() < end {
		if p.ctx.Err() != nil {
			p.Fatal("the page is gone")
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// measure compares the work of an update with that of only parsing its answer. Both are what
// the page's thread did, whatever else the machine was busy with.
func (p tab) measure(s *service) {
	p.Helper()
	if _, err := chromedp.Call(p.ctx, performance.Enable, performance.EnableParams{TimeDomain: "threadTicks"}); err != nil {
		p.Fatal(err)
	}
	asked, before := s.questions(), p.worked()
	p.updates(s, 15)
	update := (p.worked() - before) / float64(s.questions()-asked)
	p.do(chromedp.Navigate(s.URL + "/icon.svg")) // where nothing else works
	value[int](p, `fetch("/admin/v1/namespaces").then((answer) => answer.text()).then((text) => (globalThis.text = text).length)`)
	before = p.worked()
	value[bool](p, `(() => { for (let i = 0; i < 30; i++) JSON.parse(text); return true })()`)
	parse := (p.worked() - before) / 30
	p.Logf("an update of %d namespaces: %.1f ms; parsing its answer: %.1f ms", len(s.spaces), update*1000, parse*1000)
	if update > 20*parse {
		p.Errorf("an update costs %.0f times what parsing costs", update/parse)
	}
}

// worked is for how many seconds the page's thread was busy.
func (p tab) worked() float64 {
	p.Helper()
	answer, err := chromedp.Call(p.ctx, performance.GetMetrics, struct{}{})
	if err != nil {
		p.Fatal(err)
	}
	for _, m := range answer.Metrics {
		if m.Name == "TaskDuration" {
			return m.Value
		}
	}
	p.Fatal("the browser does not say how long it worked")
	return 0
}

// keys walks through the table without a pointer.
func keys(t *testing.T, browser context.Context) {
	p := open(t, browser, serve(t, crowd(300)), "#/?sort=name")
	p.until(`document.querySelectorAll("tbody a").length > 10`)
	p.do(chromedp.Focus(chromedp.CSS("table")), chromedp.KeyEvent(kb.ArrowDown+kb.ArrowDown+kb.ArrowUp))
	p.until(`document.querySelector("#current")?.textContent.startsWith("tenant-001")`)
	p.do(chromedp.KeyEvent(kb.End))
	p.until(`document.querySelector("#current")?.getBoundingClientRect().bottom <= innerHeight`)
	if name := value[string](p, `document.querySelector("#current a").textContent`); name != "tenant-299.prices" {
		t.Error("the end is", name)
	}
	p.do(chromedp.KeyEvent(kb.Enter))
	p.until(`document.querySelector("h1").textContent === "tenant-299.prices"`)
	p.do(chromedp.NavigateBack())
	p.until(`scrollY > 1000 && document.querySelector("#current")`) // where the reader was

	p.do(chromedp.Focus(chromedp.CSS(".plot")), chromedp.KeyEvent(kb.ArrowLeft))
	p.until(`getComputedStyle(document.querySelector(".hair")).visibility === "visible"`)
}
