// Package browsertest starts Chromium for tests.
package browsertest

import (
	"context"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/cocache/cocache/tests/support/prereq"
)

const program = "chromium-headless-shell"

// Start returns the context of a browser that ends with the test. The browser reaches only 127.0.0.1.
//
// It is Chromium's headless shell. The full browser also draws its own interface, which takes
// more CPU time than the pages.
func Start(t testing.TB) context.Context {
	t.Helper()
	// Debian has a script on the PATH, whose child would outlive the test.
	path, err := exec.LookPath("/usr/lib/chromium/" + program)
	if err != nil {
		path = prereq.Program(t, program, "install the package "+program)
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.DisableGPU, chromedp.WSURLReadTimeout(time.Minute),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // it does not start as root otherwise
	}
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	if err := chromedp.Do(ctx); err != nil {
		t.Fatalf("start Chromium: %v", err)
	}
	return ctx
}
