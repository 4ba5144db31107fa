package web_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/figures"
)

// One browser serves all tests; each has a tab and a service of its own.
func TestPage(t *testing.T) {
	browser := browser(t)
	for _, c := range []struct {
		name string
		test func(t *testing.T, browser context.Context)
	}{
		{"modules", modules}, {"figures", readFigures}, {"search", search}, {"crowd", crowded}, {"keys", keys},
		{"token", askForToken}, {"reload", failedReload}, {"replication", showReplication}, {"lost", loseConnection}, {"degraded", degrade}, {"hidden", rest},
		{"hostile", hostileTexts}, {"namespace", lookAtNamespace}, {"types", everyType}, {"actions", act},
		{"sizes", fitScreens}, {"contrast", readInLightAndDark},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(t, browser) })
	}
}

// modules runs the tests of what needs no page, and reads the figures of a real cache: the
// page must know each word that they have.
func modules(t *testing.T, browser context.Context) {
	p := open(t, browser, serve(t, shop()), "")
	result := value[struct {
		Ran    int
		Failed []string
	}](p, `import("/test/pure.js").then(({ run }) => run())`)
	if result.Ran < 10 || len(result.Failed) > 0 {
		t.Errorf("%d ran, failed: %s", result.Ran, strings.Join(result.Failed, "\n"))
	}
	unread := value[[]string](p, fmt.Sprintf(`import("/test/pure.js").then(({ unread }) => unread(%s))`, unused()))
	if len(unread) > 0 {
		t.Errorf("the page does not read %v", unread)
	}
}

// steady is a namespace of 100 reads a second: 90 from L2, 6 from L1, 4 loaded, 1 of them
// without success.
func steady(name string) *space {
	s := newSpace(name, "cache", "js", 0, 0, 1)
	s.steady = func(f *figures.Figures, seconds uint64) {
		f.Reads["l2"]["value"] += 90 * seconds
		f.Reads["l1"]["value"] += 6 * seconds
		f.Reads["loader"]["value"] += 3 * seconds
		f.Reads["none"]["error"] += seconds
		f.Loads.Outcomes["value"] += 3 * seconds
		f.Loads.Outcomes["error"] += seconds
		f.Waiters, f.L2.Entries = 17, 1234
	}
	return s
}

// readFigures checks the numbers that are drawn against those that were sent.
func readFigures(t *testing.T, browser context.Context) {
	p := open(t, browser, serve(t, []*space{steady("a"), steady("b")}), "")
	p.until(`document.querySelector(".panel output").textContent === "200/s"`)
	if got := p.row("a"); !strings.HasPrefix(got, "a|cache|100|96.0 %|4.0|–|") || !strings.HasSuffix(got, "|17|0|1.23 k|0 B|js, 25.0 % fail") {
		t.Error("row:", got)
	}
	for panel, want := range map[string]string{
		"Reads":     "L2 180/s, L1 12/s, loader 6.0/s, stale 0/s, not cached 0/s, failed 2.0/s",
		"Hit ratio": "L2 90.0 %, L1 6.0 %",
		"Waiting":   "readers 34, loads running 0, loads queued 0",
		"Errors":    "reads 2.0/s, loads 2.0/s, invalidations 0/s",
	} {
		if got := p.panel(panel); !strings.HasSuffix(got, ": "+want) {
			t.Errorf("%s says %q, want %q", panel, got, want)
		}
	}
	p.until(`document.querySelector(".history-note").innerText.includes("since the page was opened")`)
	p.until(`document.querySelector("thead").textContent.includes("L2 size")`)
	// What failed once is counted once, and drawn at the bottom and not along the sum.
	if errors := value[string](p, `[...document.querySelectorAll(".panel header")].find((panel) => panel.textContent.startsWith("Errors")).lastChild.textContent`); errors != "2.0/s" {
		t.Errorf("there are %s errors", errors)
	}
	p.until(`document.querySelector(".plot .curve.red").getBBox().y > document.querySelector(".plot .curve.teal").getBBox().y`)
	top := plain(value[string](p, `document.querySelector(".top").innerText.replaceAll(/\n+/g, " ")`))
	if want := "cocache Ready Redis up Subscription up Version v0.9.0 Uptime 3 d 4 h Configuration 7, loaded 3 h 0 min ago Live"; top != want {
		t.Errorf("the top says %q, want %q", top, want)
	}
}

// row is what the table says of a namespace.
func (p tab) row(name string) string {
	p.Helper()
	return plain(value[string](p, fmt.Sprintf(`[...document.querySelectorAll("tbody tr")].find((row) => row.firstChild.textContent === %q)
		?.innerText.replaceAll("\t", "|") ?? "no such row"`, name)))
}

// panel is what a chart reads out.
func (p tab) panel(title string) string {
	p.Helper()
	return plain(value[string](p, fmt.Sprintf(`document.querySelector('[aria-label="%s, time cursor"]')?.getAttribute("aria-valuetext") ?? "no such panel"`, title)))
}

func plain(text string) string { return strings.ReplaceAll(text, "\u202f", " ") }

// rows are the names in the table from the top.
func (p tab) rows() []string {
	p.Helper()
	return value[[]string](p, `[...document.querySelectorAll("tbody a")].map((name) => name.textContent)`)
}
