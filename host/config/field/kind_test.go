package field

import (
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/cocache/cocache/host/config/document"
)

// TestQuote: a text that was quoted is that text to us, and to whoever else reads YAML.
func TestQuote(t *testing.T) {
	for _, text := range []string{
		"", " ", "a", "a b", "a: b", "a #b", "-", "- a", "?", "*", "&a", "!a", "[a]", "{a}", "@a", "`a`", "%a", "'", `"`, `\`, "|", ">",
		"no", "On", "y", "NULL", "~", "true", "0123", "0x1f", "0o7", "1e3", "1_000", "1.0", ".5", ".inf", "+1", "-1", "12:30:45", "2001-01-01",
		"a\nb\n", "\t", "\x7f", "\u2028", "日本語", "127.0.0.1:8080", "unix:/a", "10.0.0.0/8", "${A}", "$$", "a=b", "<<", "=", "---",
	} {
		fs := new(document.Faults)
		n := document.Parse("f", "k: "+Quote(text)+" # more\n", fs).Get("k")
		if err := fs.Err(); err != nil || n.Kind != document.Scalar || n.Text != text {
			t.Errorf("%q is written %s and read %v %q, %v", text, Quote(text), n.Kind, n.Text, err)
		}
		var other map[string]any
		if err := yaml.Unmarshal([]byte("k: "+Quote(text)), &other); err != nil || other["k"] != text {
			t.Errorf("%q is %#v to others: %v", text, other["k"], err)
		}
	}
}

// TestKinds: the schema's pattern of a kind admits what is read, and refuses what has
// another shape.
func TestKinds(t *testing.T) {
	var d time.Duration
	var n int
	var b bool
	for _, c := range []struct {
		v         Value
		good, bad []string
	}{
		{Time(&d), []string{"1ms", "1d2h3m4s5ms", "0.5s", "007s", "0h1m", "1m0s", "10s", "1 s", "1h 30m"}, []string{"", "1", "0s", "0.0s", "-1s", "1 0s", "0", "1w", "0h0m", "s"}},
		{TimeOrNone(&d), []string{"0s", "0h1m", "1.5s", "0"}, []string{"", "1", "-1s"}},
		{Bytes(&n), []string{"1B", "64MiB", "1KB", "10GB", "1", "1.5KiB", "1kb", "64 Mi", "0.5Ti"}, []string{"", "0B", "0", "1.5", "1.5B", "01B", "64M", "1,5GiB", "1iB", "-1B"}},
		{Percent(&n), []string{"0%", "10%", "0", "10 %"}, []string{"", "10", "1.5%", "-1%"}},
		{Count(&n, 0), []string{"0", "10"}, []string{"", "01", "-1", "1.5", "1e3"}},
		{Switch(&b), []string{"true", "false", "True", "FALSE"}, []string{"", "yes", "tRUE"}},
	} {
		for i, text := range append(c.good, c.bad...) {
			r := NewReader(testEnv)
			at := in(".")
			at.Text = text
			c.v.Read(r, at)
			want := i < len(c.good)
			if read, admitted := r.Err() == nil, c.v.Kind.Pattern.MatchString(text); read != want || admitted != want {
				t.Errorf("%s %q: read %v, admitted %v, want %v", c.v.Kind.Name, text, read, admitted, want)
			}
		}
	}
}
