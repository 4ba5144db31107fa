package web_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// tab shows a service's page. What the page's console calls an error fails the test, but
// for requests that the service was told to fail.
type tab struct {
	*testing.T
	ctx context.Context
}

// fastTimers makes the page poll ten times as often.
const fastTimers = `{
  const later = setTimeout
  setTimeout = (call, ms) => later(call, ms / 10)
}`

func open(t *testing.T, browser context.Context, url string) tab {
	t.Helper()
	ctx, end := chromedp.NewContext(browser)
	t.Cleanup(end)
	faults := make(chan string, 1)
	messages := chromedp.Console(ctx)
	go func() {
		defer close(faults)
		for m, err := range messages {
			if err == nil && m.Source != "network" && (m.Type == chromedp.ConsoleError || m.IsException()) {
				faults <- fmt.Sprint(m, " ", m.URL, ":", m.Line+1)
				return
			}
		}
	}()
	t.Cleanup(func() {
		end()
		if fault, found := <-faults; found {
			t.Error("the console says: ", fault)
		}
	})
	p := tab{t, ctx}
	p.size(1600, 1000)
	_, err := chromedp.Call(ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
		Source: fastTimers})
	if err != nil {
		t.Fatal(err)
	}
	p.do(chromedp.Navigate(url))
	return p
}

func (p tab) do(steps ...chromedp.Action[chromedp.Void]) {
	p.Helper()
	ctx, end := context.WithTimeout(p.ctx, time.Minute)
	defer end()
	if err := chromedp.Do(ctx, steps...); err != nil {
		p.Fatal(err)
	}
}

func (p tab) size(width, height int64) { p.do(chromedp.EmulateViewport(width, height)) }

// scheme is what the reader's system prefers: light or dark.
func (p tab) scheme(name string) {
	p.Helper()
	_, err := chromedp.Call(p.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: name}}})
	if err != nil {
		p.Fatal(err)
	}
}

// value evaluates an expression in the page, and waits for it if it is a promise.
func value[T any](p tab, expression string) T {
	p.Helper()
	ctx, end := context.WithTimeout(p.ctx, time.Minute)
	defer end()
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		p.Fatalf("%s: %v", expression, err)
	}
	return v
}

// until waits for an expression to be true.
func (p tab) until(expression string) {
	p.Helper()
	for end := time.Now().Add(time.Minute); !value[bool](p, "Boolean("+expression+")"); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			p.Fatalf("never true: %s; the page says:\n%s", expression, value[string](p, "document.body.innerText"))
		}
	}
}

// shows waits until the text of an element contains each of the texts. All white space counts as one blank.
func (p tab) shows(selector string, texts ...string) {
	p.Helper()
	for _, text := range texts {
		p.until(fmt.Sprintf(`document.querySelector(%q)?.innerText.replaceAll(/\s+/g, " ").includes(%q)`, selector, text))
	}
}

// counts waits until n elements match a selector.
func (p tab) counts(selector string, n int) {
	p.Helper()
	p.until(fmt.Sprintf(`document.querySelectorAll(%q).length === %d`, selector, n))
}

// visit follows a link within the page, and waits for the view's heading.
func (p tab) visit(fragment, heading string) {
	p.Helper()
	value[string](p, fmt.Sprintf(`location.hash = %q`, fragment))
	p.shows("h1", heading)
}

// activate moves the focus to the link or button that starts with a text, and presses Enter.
func (p tab) activate(text string) {
	p.Helper()
	p.until(fmt.Sprintf(`(found => (found?.focus(), found))([...(document.querySelector("dialog") ?? document).querySelectorAll("a, button")]
		.find((e) => e.textContent.startsWith(%q)))`, text))
	p.do(chromedp.KeyEvent(kb.Enter))
}

// enter types a text into a field, and presses Enter.
func (p tab) enter(selector, text string) {
	p.Helper()
	p.until(fmt.Sprintf(`(field => (field?.focus(), field?.select(), field))(document.querySelector(%q))`, selector))
	if _, err := chromedp.Call(p.ctx, input.InsertText, input.InsertTextParams{Text: text}); err != nil {
		p.Fatal(err)
	}
	p.do(chromedp.KeyEvent(kb.Enter))
}

// isReadable checks the current view's contrast in light and dark, its width on a phone, and that no text became an element.
func (p tab) isReadable() {
	p.Helper()
	contrast := servicetest.ReadFile(p, "testdata/contrast.js")
	for scheme, width := range map[string]int64{"light": 1280, "dark": 360} {
		p.scheme(scheme)
		p.size(width, 800)
		p.until(fmt.Sprintf(`innerWidth === %d && matchMedia("(prefers-color-scheme: %s)").matches`, width, scheme))
		view := value[string](p, "location.hash")
		if faint := value[[]string](p, "{"+strings.Replace(contrast, "export ", "", 1)+"; faint()}"); len(faint) > 0 {
			p.Errorf("%s, %s: too little contrast: %q", view, scheme, faint)
		}
		if wide := value[int64](p, `document.documentElement.scrollWidth`); wide > width {
			p.Errorf("%s is %d pixels wide on a screen of %d", view, wide, width)
		}
	}
	p.size(1600, 1000)
	p.counts("b, i, img:not(.brand img)", 0)
}

// picture is what is on the screen.
func (p tab) picture() []byte {
	p.Helper()
	png, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	if err != nil {
		p.Fatal(err)
	}
	return png
}
