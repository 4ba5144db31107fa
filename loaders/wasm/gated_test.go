package wasm

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/cocache/cocache/loaders/wasm/gate"
	"github.com/cocache/cocache/sdk/abi"
)

func TestGateVersionFollowsItsSources(t *testing.T) {
	names, _ := filepath.Glob("gate/*.go") // the pattern is valid
	sum := sha256.New()
	sum.Write([]byte(abi.Marker + abi.Load + abi.Initialize)) // which the gate looks for
	for _, name := range names {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(name, "_test.go") {
			sum.Write(source)
		}
	}
	if want := fmt.Sprintf("%.8x", sum.Sum(nil)); gateVersion != want {
		t.Errorf("the gate has changed, so its cached output is outdated: set gateVersion to %q", want)
	}
}

func TestGateOutputIsReused(t *testing.T) {
	root := t.TempDir()
	openAbsent(t, NewLibrary(root), 1)
	dir, err := newFolder(root).place(absentFor(1), gate.Options{})
	if err != nil {
		t.Fatal(err)
	}
	want, err := gate.Rewrite(absentFor(1), gate.Options{})
	if got := readGated(dir); err != nil || got == nil || fmt.Sprint(got) != fmt.Sprint(want) || !reflect.DeepEqual(got.Binary, want.Binary) {
		t.Fatalf("stored %+v, want %+v, %v", got, want, err)
	}
	file := filepath.Join(dir, gatedFile)
	written, _ := os.Stat(file)
	openAbsent(t, NewLibrary(root), 1)
	if now, _ := os.Stat(file); !os.SameFile(written, now) {
		t.Error("the module was rewritten again")
	}

	data, _ := os.ReadFile(file)
	data[len(data)-1]++
	for _, damaged := range [][]byte{data, data[:len(data)/2], nil} {
		if err := os.WriteFile(file, damaged, 0o600); err != nil || readGated(dir) != nil {
			t.Fatalf("a damaged file of %d bytes was accepted: %v", len(damaged), err)
		}
		if openAbsent(t, NewLibrary(root), 1); readGated(dir) == nil {
			t.Error("a damaged file was not replaced")
		}
	}
}
