package host

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"
)

// watchEvery is the pause between two looks at the files, and for how long they must rest
// before they are read: editors and deployments write in steps.
const watchEvery = 500 * time.Millisecond

// watch reloads whenever the configuration's files change, until ctx ends. It looks at
// them instead of being told by the kernel, which says nothing of files on a network, and
// little of links that are turned to another folder.
func (h *Host) watch(ctx context.Context) {
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	var before marks
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		read := *h.reloads.read.Load()
		now := marksOf(read.files())
		rest := maps.Equal(now, before)
		before = now
		if h.now.Load().cfg.Watch && rest && !maps.Equal(now, read) {
			h.reloadInTurn(ctx) // which says in the log, and in the status, how it went
		}
	}
}

// marks tell the state of files by texts that change with it.
type marks map[string]string

func marksOf(files []string) marks {
	m := marks{}
	for _, name := range files {
		m[name] = "missing"
		if info, err := os.Stat(name); err == nil {
			m[name] = fmt.Sprint(info.ModTime().UnixNano(), info.Size(), info.Mode(), fileID(name))
		}
	}
	return m
}

func (m marks) files() []string { return slices.Collect(maps.Keys(m)) }
