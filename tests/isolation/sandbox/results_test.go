package sandbox

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

func heading(took time.Duration) string {
	return fmt.Sprintf(`# Results

%s; %d cores, shared with other work; %s, %s/%s; %.0f s. The command:

    ./tests/run sandbox

Most loaders have a time limit of %v, %d MiB of memory, %d instances and values of %d MiB at most.
The command also prints the result of each loader.
`, time.Now().Format(time.DateOnly), runtime.NumCPU(), runtime.Version(), runtime.GOOS, runtime.GOARCH, took.Seconds(),
		timeLimit, maxMemory>>20, maxInstances, maxOutput>>20)
}

// table is what the loaders of one kind of trial did, a row for each. Trials with hundreds of
// loaders call [table.ended], and have a row for each outcome instead.
type table struct {
	heading string // of the page's section, and of the columns

	mu       sync.Mutex
	rows     []string           // guarded by mu
	broken   []string           // guarded by mu; the names of the loaders that failed their test
	outcomes map[string]outcome // guarded by mu
}

// outcome sums up the loaders that ended in the same way.
type outcome struct {
	loaders int
	longest time.Duration
	grown   int64 // the largest growth of a host, in bytes
}

const outcomeColumns = `| ended with | loaders | longest time | most memory |
|---|---|---|---|
`

// ended counts a loader toward its outcome, and returns its own cells.
func (b *table) ended(end string, took time.Duration, grown int64) (cells string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.outcomes == nil {
		b.outcomes = map[string]outcome{}
	}
	o := b.outcomes[end]
	b.outcomes[end] = outcome{loaders: o.loaders + 1, longest: max(o.longest, took), grown: max(o.grown, grown)}
	return fmt.Sprintf("%s | %s | %d MiB", end, ms(took), grown>>20)
}

// try tests one loader; test answers the cells behind its name.
func (b *table) try(t *testing.T, name string, test func(t *testing.T) (cells string)) {
	t.Run(name, func(t *testing.T) {
		cells := "did not finish"
		defer func() { b.add(name, cells, t.Failed()) }()
		cells = test(t)
		t.Log(cells)
	})
}

func (b *table) add(name, cells string, broken bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if broken {
		b.broken = append(b.broken, name)
	}
	b.rows = append(b.rows, "| "+name+" | "+cells+" |")
}

func (b *table) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	rows := b.rows
	if b.outcomes != nil {
		rows = nil
		for _, end := range slices.Sorted(maps.Keys(b.outcomes)) {
			o := b.outcomes[end]
			rows = append(rows, fmt.Sprintf("| %s | %d | %s | %d MiB |", end, o.loaders, ms(o.longest), o.grown>>20))
		}
	}
	section := fmt.Sprintf("\n%s%s\n\n%d cases, of which %d failed.\n", b.heading, strings.Join(rows, "\n"), len(b.rows), len(b.broken))
	for _, name := range b.broken {
		section += "\n- **" + name + "**\n"
	}
	return section
}

func ms(d time.Duration) string { return fmt.Sprintf("%.1f ms", d.Seconds()*1000) }
