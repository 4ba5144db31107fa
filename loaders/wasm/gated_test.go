package wasm

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/wasm/gate"
	"github.com/cocache/cocache/runtime/loader"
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

// An earlier gate's machine code can compute wrong values. Here, the code of another module stands for it.
func TestCodeOfAnEarlierGateIsNotUsed(t *testing.T) {
	const withoutWorkarounds = "f9d9ab2db47e98c4" // of 0.8.0
	ttlAfter := func(version string) time.Duration {
		root := t.TempDir()
		place := func(version string, module []byte) string {
			key := append(fmt.Appendln(nil, engineVersion(), version, gate.Options{}), module...)
			return filepath.Join(root, fmt.Sprintf("%x", sha256.Sum256(key)))
		}
		openAbsent(t, NewLibrary(root), 1)
		if err := os.Rename(place(gateVersion, absentFor(1)), place(version, absentFor(2))); err != nil {
			t.Fatal(err)
		}
		r, err := mustOpen(t, Spec{Module: absentFor(2), Library: NewLibrary(root), Capabilities: quiet()}).Load(t.Context(), loader.Request{})
		if err != nil {
			t.Fatal(err)
		}
		return r.TTL
	}
	if ttl := ttlAfter(gateVersion); ttl != time.Millisecond {
		t.Errorf("the TTL is %v, so the current gate's code was not used", ttl)
	}
	if ttl := ttlAfter(withoutWorkarounds); ttl != 2*time.Millisecond {
		t.Errorf("the TTL is %v, so the earlier gate's code was used", ttl)
	}
}
