package manual_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/loaders/httploader"
)

func TestEveryReasonIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/http-caching.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "## Reasons for not caching")
	section, _, _ = strings.Cut(section, "\n## ")
	listed := map[string]int{}
	for _, firstCell := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(section, -1) {
		for _, name := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(firstCell, -1) {
			listed[name[1]]++
		}
	}
	for reason := range httploader.Reasons() {
		if n := listed[reason.String()]; n != 1 {
			t.Errorf("the page lists the reason %q %d times", reason, n)
		}
		if meaning, remedy := reason.Advice(); meaning == "" || remedy == "" {
			t.Errorf("the reason %q has no advice", reason)
		}
		delete(listed, reason.String())
	}
	if len(listed) > 0 {
		t.Errorf("the page lists reasons that do not exist: %v", listed)
	}
}
