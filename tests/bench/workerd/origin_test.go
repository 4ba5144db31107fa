//go:build linux

package workerd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/bench/internal/harness"
)

func startOrigin(t *testing.T) *harness.Origin {
	bodies := map[string]string{"small": harness.Document("", 1<<10), "products": products(), "article": article()}
	return harness.StartOrigin(t, 0, func(name string) string { return bodies[name] })
}

// words returns n words of filler text, which starts at another word for each seed.
func words(seed, n int) string {
	all := strings.Fields("the cache keeps each value near its readers and asks an origin only when it has none left")
	chosen := make([]string, n)
	for i := range chosen {
		chosen[i] = all[(seed+i)%len(all)]
	}
	return strings.Join(chosen, " ")
}

// products returns 320 products in about 100 KB, of which the workload keeps about 20 KB.
func products() string {
	items := make([]string, 320)
	for i := range items {
		items[i] = fmt.Sprintf(`{"id":%d,"sku":"SKU-2026-%08d","name":"Product number %[1]d","price":%[3]d.95,"inStock":%t,`+
			`"tags":["household","category-%d","season-%d"],"vendor":{"id":%d,"name":"Vendor %[7]d","country":"Netherlands"},"description":%q}`,
			i, i*7919, i%100, i%4 != 0, i%12, i%4, i%30, words(i, 20))
	}
	return "[" + strings.Join(items, ",") + "]"
}

// article returns 13 sections of Markdown in about 10 KB.
func article() string {
	var text strings.Builder
	for i := range 13 {
		fmt.Fprintf(&text, "## Section %d\n\n%s *%s* and **%s**, as [the manual](https://example.com/%[1]d) says. %[5]s.\n\n",
			i, words(i, 30), words(i, 2), words(i+2, 2), words(i+5, 35))
		for item := range 4 {
			fmt.Fprintf(&text, "- %s\n", words(i+item, 9))
		}
		fmt.Fprintf(&text, "\n```js\nconst value = await cache.get(%d)\nconsole.log(value)\n```\n\n", i)
		fmt.Fprintf(&text, "| Name | Meaning |\n|---|---|\n| first | %s |\n| second | %s |\n\n", words(i, 8), words(i+3, 8))
	}
	return text.String()
}
