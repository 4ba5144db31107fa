package js_test

import (
	"errors"
	"io"
	"os/exec"
	"testing"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/loaders/js/worker"
	"github.com/cocache/cocache/runtime/loader"
)

const small = `export default { async load(key) { return {key, n: 1} } }`

// BenchmarkBare is what BenchmarkTrusted is held against: the same function in
// a new runtime of the engine, with nothing around it.
func BenchmarkBare(b *testing.B) {
	p := goja.MustCompile("a.js", `({async load(key) { return {key, n: 1} }})`, true)
	for b.Loop() {
		rt := goja.New()
		v, err := rt.RunProgram(p)
		if err != nil {
			b.Fatal(err)
		}
		load, _ := goja.AssertFunction(v.ToObject(rt).Get("load"))
		if _, err := load(v, rt.ToValue("k")); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkTrusted(b *testing.B) { benchmarkLoad(b, js.Spec{Isolation: js.Trusted}) }
func BenchmarkProcess(b *testing.B) { benchmarkLoad(b, js.Spec{Worker: workerCommand}) }

func benchmarkLoad(b *testing.B, s js.Spec) {
	s.Name, s.Source = "a.ts", []byte(small)
	l, err := js.Open(b.Context(), s)
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if _, err := l.Load(b.Context(), loader.Request{Key: "k"}); err != nil {
			b.Fatal(err)
		}
	}
	if err := l.Close(); err != nil {
		b.Fatal(err)
	}
}

// BenchmarkStart is what a call costs whose worker was killed before.
func BenchmarkStart(b *testing.B) {
	spec := &worker.Spec{Name: "a.ts", Source: []byte(small), MaxMemory: 64 << 20}
	for b.Loop() {
		p, err := worker.StartSpare(b.Context(), workerCommand)
		if err == nil {
			err = p.Load(b.Context(), spec)
		}
		if err != nil {
			b.Fatal(err)
		}
		p.Close()
	}
}

// BenchmarkPipe is what BenchmarkProcess is held against: a round trip to a
// process that does nothing.
func BenchmarkPipe(b *testing.B) {
	cmd := exec.Command(echoCommand[0], echoCommand[1:]...)
	to, err := cmd.StdinPipe()
	if err != nil {
		b.Fatal(err)
	}
	from, err := cmd.StdoutPipe()
	if err != nil {
		b.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	message := make([]byte, 64)
	for b.Loop() {
		if _, err := to.Write(message); err != nil {
			b.Fatal(err)
		}
		if _, err := io.ReadFull(from, message); err != nil {
			b.Fatal(err)
		}
	}
	if err := errors.Join(to.Close(), cmd.Wait()); err != nil {
		b.Fatal(err)
	}
}
