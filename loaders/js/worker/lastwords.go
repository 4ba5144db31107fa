package worker

import (
	"strings"

	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/runtime/loader"
)

// maxLastWords is how much is kept of what a process says. Its runtime says first
// why it ends, and then at length where.
const maxLastWords = 4 << 10

// lastWords is the beginning of a process's standard error, on which a worker
// says nothing before it ends. It is read once the process was waited for.
type lastWords struct{ text strings.Builder }

func (w *lastWords) Write(b []byte) (int, error) {
	w.text.Write(b[:min(len(b), maxLastWords-w.text.Len())])
	return len(b), nil
}

func (w *lastWords) memory() bool { return child.OutOfMemory(w.text.String()) }

// threads reports whether the process ended because it could not create a thread.
func (w *lastWords) threads() bool {
	text := w.text.String()
	return strings.Contains(text, "failed to create new OS thread") || strings.Contains(text, "pthread_create failed")
}

// reason is the line that says why the process ended: the runtime's own, if
// there is one, else the last.
func (w *lastWords) reason() string {
	last := "no reason was given"
	for line := range strings.Lines(w.text.String()) {
		if reason, ok := strings.CutPrefix(line, "fatal error: "); ok {
			return loader.Clean(reason)
		}
		if line = loader.Clean(line); line != "" {
			last = line
		}
	}
	return last
}
