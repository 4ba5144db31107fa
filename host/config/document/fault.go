package document

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Fault is one thing wrong with a configuration.
type Fault struct {
	File    string `json:"file"`
	Line    int    `json:"line"`   // from 1
	Column  int    `json:"column"` // in characters, from 1
	Path    string `json:"path,omitempty"`
	Message string `json:"message"`
	// Excerpt is the line of the file and below it a caret; values of secret
	// fields are masked.
	Excerpt string `json:"-"`
}

func (f Fault) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s:%d:%d: ", f.File, f.Line, f.Column)
	if f.Path != "" {
		b.WriteString(f.Path + ": ")
	}
	b.WriteString(f.Message)
	if f.Excerpt != "" {
		b.WriteString("\n" + f.Excerpt)
	}
	return b.String()
}

// Error holds every fault of a configuration, in the order of its files.
type Error struct {
	Faults []Fault
	// Files are all that were read, as absolute paths: the fault is mended in one of
	// them, or by another that they name.
	Files []string
}

func (e *Error) Error() string {
	texts := make([]string, len(e.Faults))
	for i, f := range e.Faults {
		texts[i] = f.String()
	}
	return strings.Join(texts, "\n")
}

// File is a text with a name, in which positions lie.
type File struct {
	Name  string
	order int // among the files of one Faults
	lines []string
	// hidden are the lines whose text is a secret; nil until one is shown.
	hidden []bool
}

// Position is a place in a file; both numbers count from 1.
type Position struct {
	File         *File
	Line, Column int
}

// String names the place as faults do.
func (p Position) String() string { return fmt.Sprintf("%s:%d", p.File.Name, p.Line) }

// From names the place for a reader who is at another one: by its line alone within
// one file.
func (p Position) From(other Position) string {
	if p.File == other.File {
		return fmt.Sprintf("line %d", p.Line)
	}
	return p.String()
}

// Faults collects what is wrong with some files.
type Faults struct {
	files   int
	list    []noted
	seen    map[faultKey]bool
	aliases expansion
}

type faultKey struct {
	at            Position
	path, message string
}

type noted struct {
	Fault
	at Position
}

// File starts a file, whose faults come after those of the files before it.
func (fs *Faults) File(name, text string) *File {
	fs.files++
	return &File{Name: name, order: fs.files, lines: strings.Split(text, "\n")}
}

// Add notes a fault once: a fault of the defaults is found again in every
// namespace that takes them.
func (fs *Faults) Add(at Position, path, format string, args ...any) {
	if fs.Full() {
		return
	}
	key := faultKey{at, path, abridged(fmt.Sprintf(format, args...))}
	if fs.seen[key] {
		return
	}
	if fs.seen == nil {
		fs.seen = map[faultKey]bool{}
	}
	fs.seen[key] = true
	f := Place(at, path)
	f.Message = printable(key.message) + lookalikeHint(at)
	fs.list = append(fs.list, noted{f, at})
}

// Full reports whether no more faults are noted, so that none need be looked into.
func (fs *Faults) Full() bool { return len(fs.list) >= maxFaults }

// Place is a fault that is not noted and has no message yet.
func Place(at Position, path string) Fault {
	return Fault{File: at.File.Name, Line: at.Line, Column: at.Column, Path: printable(path), Excerpt: at.File.excerpt(at, path)}
}

// List is what was noted, in the order of the files.
func (fs *Faults) List() []Fault {
	slices.SortStableFunc(fs.list, func(a, b noted) int {
		return cmp.Or(a.at.File.order-b.at.File.order, a.Line-b.Line, a.Column-b.Column)
	})
	var list []Fault
	for _, f := range fs.list {
		list = append(list, f.Fault)
	}
	return list
}

// Err is an *Error with all faults; nil when there are none.
func (fs *Faults) Err() error {
	list := fs.List()
	if len(list) == 0 {
		return nil
	}
	if last := len(list) - 1; last+1 >= maxFaults {
		f := list[last]
		f.Path, f.Message, f.Excerpt = "", "too many errors; the rest are not shown", ""
		list = append(list, f)
	}
	return &Error{Faults: list}
}

// maxFaults are as many as anyone reads; more come from a file that is
// something else.
const maxFaults = 100
