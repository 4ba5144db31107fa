package recovery_test

import (
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/cocache/cocache/internal/recovery"
)

func TestPanicIsLoggedButNotQuoted(t *testing.T) {
	var log strings.Builder
	isReleased := false
	err := recovery.Run(slog.New(slog.NewTextHandler(&log, nil)), "parser", func() error {
		defer func() { isReleased = true }()
		panic("a secret")
	})
	if !errors.As(err, new(*recovery.Error)) || strings.Contains(err.Error(), "secret") || !isReleased {
		t.Errorf("got %v, and released is %v", err, isReleased)
	}
	for _, want := range []string{`level=ERROR msg="parser panicked" panic="a secret"`, "TestPanicIsLoggedButNotQuoted.func"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log lacks %s:\n%s", want, &log)
		}
	}
}

func TestResultIsPassedOn(t *testing.T) {
	if n, err := recovery.Result("read", func() (int, error) { return 3, io.EOF }); n != 3 || !errors.Is(err, io.EOF) {
		t.Errorf("got %d, %v", n, err)
	}
}
