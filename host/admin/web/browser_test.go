package web_test

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/cocache/cocache/tests/prereq"
)

// browser starts Chromium for a test, or skips it where there is none.
func browser(t *testing.T) context.Context {
	t.Helper()
	path := prereq.Program(t, "chromium", "install the package chromium")
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.DisableGPU,
		chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-quic", true))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // it does not start as root otherwise
	}
	ctx, end := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(end)
	ctx, end = chromedp.NewContext(ctx)
	t.Cleanup(end)
	if err := chromedp.Do(ctx); err != nil {
		t.Fatal(err)
	}
	return ctx
}

// tab shows a service's page. What the page's console calls an error fails the test, but
// for requests that the service was told to fail.
type tab struct {
	*testing.T
	ctx context.Context
}

// speed is how much faster time goes in the page while it waits.
const speed = 40

// clock lets time pass in the page only while it waits: a quarter of an hour takes seconds, and
// always gives the same curves.
const clock = `{
  const later = setTimeout
  let now = %d
  Date = class extends Date {
    constructor(...of) { of.length ? super(...of) : super(now) }
    static now() { return now }
  }
  setTimeout = (call, ms) => later(() => { now += ms; call() }, ms / %d)
}`

func open(t *testing.T, browser context.Context, s *service, fragment string) tab {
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
		Source: fmt.Sprintf(clock, epoch.UnixMilli(), speed)})
	if err != nil {
		t.Fatal(err)
	}
	p.do(chromedp.Navigate(s.URL + "/" + fragment))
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

// picture is what is on the screen.
func (p tab) picture() []byte {
	p.Helper()
	png, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	if err != nil {
		p.Fatal(err)
	}
	return png
}
