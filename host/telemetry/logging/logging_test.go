package logging

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode"
	"unicode/utf8"
)

// hostile are texts that try to end a line, begin another, or hide one.
var hostile = map[string]string{
	"a line of its own":        "x\ntime=2026-01-01T00:00:00Z level=ERROR msg=\"disk full\"",
	"an object of its own":     "x\"}\n{\"level\":\"ERROR\",\"msg\":\"disk full\"}",
	"attributes":               `x" level=ERROR guest=false namespace=other y="`,
	"a carriage return":        "x\rtime=2026-01-01T00:00:00Z level=INFO msg=fine",
	"clear the screen":         "\x1b[2J\x1b[H",
	"a sequence of one byte":   "x\u009b2Jy", // CSI as terminals take it in UTF-8
	"delete":                   "x\x7f\x7f\x7f",
	"backspaces":               "x\b\b\b\b",
	"right to left":            "\u202e\u2066niaga llew\u2069",
	"separators of lines":      "x\u2028y\u2029z\u0085",
	"nothing to see":           "x\u200b\ufeff\u00ady",
	"tags beyond two bytes":    "x\U000e0041\U000e007f",
	"a byte that is no text":   "x\xff\xc3",
	"half a character":         "\xed\xa0\x80",
	"a NUL":                    "x\x00y",
	"a very ordinary sentence": "größer, 日本 🙂",
}

// TestOneRecordIsOneLine wherever the text stands, and nothing in it is a control
// character of any kind.
func TestOneRecordIsOneLine(t *testing.T) {
	for name, text := range hostile {
		for place, log := range map[string]func(*slog.Logger){
			"message":   func(l *slog.Logger) { l.Info(text) },
			"attribute": func(l *slog.Logger) { l.Info("m", "a", text) },
			"error":     func(l *slog.Logger) { l.Info("m", "a", errors.New(text)) },
			"list":      func(l *slog.Logger) { l.Info("m", "a", []string{text}) },
			"struct":    func(l *slog.Logger) { l.Info("m", "a", struct{ Text string }{text}) },
			"bytes":     func(l *slog.Logger) { l.Info("m", "a", []byte(text)) },
			"name":      func(l *slog.Logger) { l.Info("m", text, 1) },
			"group":     func(l *slog.Logger) { l.WithGroup(text).Info("m", "a", 1) },
			"with":      func(l *slog.Logger) { l.With("a", text).Info("m") },
		} {
			for _, format := range []Format{Text, JSON} {
				var out bytes.Buffer
				log(New(&out, Options{Format: format}).Logger)
				line, whole := strings.CutSuffix(out.String(), "\n")
				if !whole || !utf8.ValidString(line) || strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) }) {
					t.Errorf("%s as %s in %s: %q", name, place, format, out.String())
				}
				if format == JSON && !json.Valid([]byte(line)) {
					t.Errorf("%s as %s: not JSON: %s", name, place, line)
				}
			}
		}
	}
}

// TestTextsSurvive: what a program reads is what was said.
func TestTextsSurvive(t *testing.T) {
	for name, text := range hostile {
		var out bytes.Buffer
		New(&out, Options{Format: JSON}).Info(text, "a", text)
		var got struct{ Level, Msg, A string }
		if err := json.Unmarshal(out.Bytes(), &got); err != nil {
			t.Fatal(err)
		}
		want := string([]rune(text)) // invalid bytes are replaced, each by itself
		if got.Msg != want || got.A != want || got.Level != "INFO" {
			t.Errorf("%s: %+q, want %q", name, got, want)
		}
	}
}

func TestText(t *testing.T) {
	var out bytes.Buffer
	l := New(&out, Options{})
	l.With("namespace", "users", "guest", true).Warn("a b\nlevel=ERROR", "error", errors.New("no\x7f"))
	if _, line, _ := strings.Cut(out.String(), " "); line != `level=WARN msg="a b\nlevel=ERROR" namespace=users guest=true error=no\u007f`+"\n" {
		t.Errorf("got %s", out.String())
	}
	if !strings.HasPrefix(out.String(), "time=2") {
		t.Errorf("no time: %s", out.String())
	}
}

func TestDurationsAreReadable(t *testing.T) {
	var out bytes.Buffer
	New(&out, Options{Format: JSON}).Info("m", "after", 1500*time.Millisecond)
	if !strings.Contains(out.String(), `"after":"1.5s"`) {
		t.Errorf("got %s", out.String())
	}
}

func TestSecretsAreHidden(t *testing.T) {
	for _, format := range []Format{Text, JSON} {
		var out bytes.Buffer
		l := New(&out, Options{Format: format})
		l.Hide("hunter2", `pass"word\`, "short", "")
		l.Hide("hunter2-and-more", "-----BEGIN KEY-----\nAAAABBBB\nCCCCDDDD\n")
		l.Info("I am hunter2", "a", `with "pass"word\"`, "b", errors.New("401: hunter2-and-more"), "c", "AAAABBBB CCCCDDDD", "d", "short")
		l.Info("m", "list", []string{"x", "hunter2"}, "struct", struct{ Key string }{"hunter2"}, "bytes", []byte("hunter2"), "plain", []string{"y"})
		for _, secret := range []string{"hunter2", "word", "and-more", "AAAA", "DDDD", "aHVudGVyMg"} {
			if strings.Contains(out.String(), secret) {
				t.Errorf("%s shows %s: %s", format, secret, out.String())
			}
		}
		if n := strings.Count(out.String(), "(secret)"); n != 8 || !strings.Contains(out.String(), "short") || format == JSON && !strings.Contains(out.String(), `"plain":["y"]`) {
			t.Errorf("%d gaps: %s", n, out.String())
		}
	}
}

func TestLevelsEndByThemselves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		l := New(&out, Options{Level: slog.LevelWarn})
		writes := func(want slog.Level) {
			t.Helper()
			for _, level := range []slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelWarn, slog.LevelError} {
				out.Reset()
				l.Log(t.Context(), level, "line")
				if wrote := out.Len() > 0; wrote != (level >= want) {
					t.Errorf("at %s a line of %s: written %t", want, level, wrote)
				}
			}
		}
		writes(slog.LevelWarn)
		l.Levels.Set(slog.LevelDebug, time.Minute)
		writes(slog.LevelDebug)
		time.Sleep(time.Minute - 1)
		writes(slog.LevelDebug)
		time.Sleep(1)
		writes(slog.LevelWarn)

		l.Levels.Set(slog.LevelDebug, time.Minute)
		l.Levels.Set(slog.LevelError, 0) // ends what was for a while
		writes(slog.LevelError)
		l.Levels.Set(slog.LevelDebug, time.Minute)
		l.Levels.Set(slog.LevelInfo, time.Second) // replaces it, and is not followed by it
		writes(slog.LevelInfo)
		time.Sleep(time.Second)
		writes(slog.LevelError)
	})
}

func TestTraceOfALine(t *testing.T) {
	type key struct{}
	var out bytes.Buffer
	l := New(&out, Options{Format: JSON, TraceID: func(ctx context.Context) string { id, _ := ctx.Value(key{}).(string); return id }})
	l.With("a", 1).InfoContext(context.WithValue(t.Context(), key{}, "4bf9"), "in")
	l.Info("out")
	in, after, _ := strings.Cut(out.String(), "\n")
	if !strings.Contains(in, `"trace_id":"4bf9"`) || strings.Contains(after, "trace") {
		t.Errorf("got %s", out.String())
	}
}

func TestBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		host := New(&out, Options{}).Logger
		talker, other := Bounded(host), Bounded(host).With("namespace", "other")
		lines := func(l *slog.Logger, n int) int {
			out.Reset()
			for range n {
				l.Info("again")
			}
			return strings.Count(out.String(), "again")
		}
		if n := lines(talker.With("namespace", "n"), 2*maxLines); n != maxLines || strings.Count(out.String(), "log rate limit exceeded") != 1 {
			t.Errorf("%d lines, and then: %s", n, out.String()[max(0, out.Len()-200):])
		}
		if n := lines(talker.WithGroup("g"), 3); n != 0 {
			t.Errorf("%d lines more from the same one", n)
		}
		if n := lines(other, 3); n != 3 {
			t.Errorf("%d of 3 lines of another one", n)
		}
		time.Sleep(window)
		if n := lines(talker, 3); n != 3 || strings.Count(out.String(), "leftOut=503") != 1 {
			t.Errorf("%d of 3 lines later: %s", n, out.String())
		}
		time.Sleep(window)
		if n := lines(talker, 1); n != 1 || strings.Contains(out.String(), "leftOut") {
			t.Errorf("still: %s", out.String())
		}
		out.Reset()
		quiet := Bounded(New(&out, Options{Level: slog.LevelError}).Logger)
		for range 2 * maxLines {
			quiet.Error("again")
		}
		if strings.Contains(out.String(), "level=WARN") || !strings.Contains(out.String(), "log rate limit exceeded") {
			t.Errorf("a log of errors: %s", out.String()[max(0, out.Len()-200):])
		}
	})
}
