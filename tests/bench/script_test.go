package bench

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js"
)

const (
	function = `{ async load(key) { return {key, n: 1} } }`
	answer   = `{"key":"k","n":1}`
)

// trustedCall: a small function makes an object of a key, in a fresh global state,
// and it is encoded as JSON.
func trustedCall(t testing.TB) []side {
	program := goja.MustCompile("load.js", "("+function+")", true)
	kept := goja.New()
	return []side{
		{"cocache Load, trusted", target{}, loadLoop(openScript(t, js.Spec{Isolation: js.Trusted}), "k", answer)},
		{"goja in a new runtime", target{cost: 3}, func(_, n int) error { return gojaLoop(goja.New, program, n) }},
		{"goja in one runtime", target{}, func(_, n int) error {
			return gojaLoop(func() *goja.Runtime { return kept }, program, n)
		}},
	}
}

func openScript(t testing.TB, s js.Spec) js.Loader {
	t.Helper()
	s.Name, s.Source, s.Capabilities = "load.js", []byte("export default "+function), capability.Set{Log: quiet}
	l, err := js.Open(background, s)
	if err != nil {
		t.Fatal(err)
	}
	closeAtEnd(t, l.Close)
	return l
}

func gojaLoop(runtime func() *goja.Runtime, program *goja.Program, n int) error {
	for range n {
		if got, err := gojaCall(runtime(), program); err != nil || string(got) != answer {
			return fmt.Errorf("load: %q, want %q, %w", got, answer, err)
		}
	}
	return nil
}

func gojaCall(r *goja.Runtime, program *goja.Program) ([]byte, error) {
	object, err := r.RunProgram(program)
	if err != nil {
		return nil, err
	}
	load, ok := goja.AssertFunction(object.ToObject(r).Get("load"))
	if !ok {
		return nil, errors.New("load is no function")
	}
	promise, err := load(object, r.ToValue("k"))
	if err != nil {
		return nil, err
	}
	return promise.Export().(*goja.Promise).Result().ToObject(r).MarshalJSON()
}

// workerCall: the same function in a process of its own, against a message of 64
// bytes that another process sends back.
func workerCall(t testing.TB) []side {
	socket := openEcho(t)
	message := make([]byte, 64)
	return []side{
		{"cocache Load", target{time: 150 * time.Microsecond}, loadLoop(openScript(t, js.Spec{Worker: self(t, "js-worker")}), "k", answer)},
		{"round trip on a socket pair", target{}, func(_, n int) error {
			for i := range n {
				message[0] = byte(i)
				if _, err := socket.Write(message); err != nil {
					return err
				}
				if _, err := io.ReadFull(socket, message); err != nil || message[0] != byte(i) {
					return fmt.Errorf("message %d came back as %d, %w", byte(i), message[0], err)
				}
			}
			return nil
		}},
	}
}

// openEcho starts a process that sends back what it gets.
func openEcho(t testing.TB) net.Conn {
	t.Helper()
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	syscall.CloseOnExec(pair[0])
	syscall.CloseOnExec(pair[1])
	ours, theirs := os.NewFile(uintptr(pair[0]), "ours"), os.NewFile(uintptr(pair[1]), "theirs")
	defer theirs.Close()
	defer ours.Close()
	conn, err := net.FileConn(ours)
	if err != nil {
		t.Fatal(err)
	}
	closeAtEnd(t, conn.Close)
	startProcess(t, self(t, "echo"), theirs)
	return conn
}

func echo(socket *os.File) error {
	// A file's own methods would leave the copying to the kernel.
	_, err := io.Copy(struct{ io.Writer }{socket}, struct{ io.Reader }{socket})
	return err
}

// startProcess starts a process that inherits a socket, and ends it with the test.
func startProcess(t testing.TB, command []string, socket *os.File) {
	t.Helper()
	cmd := exec.Command(command[0], command[1:]...)
	cmd.ExtraFiles, cmd.Stderr = []*os.File{socket}, os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	closeAtEnd(t, func() error {
		err := cmd.Process.Kill()
		_ = cmd.Wait() // says that it was killed
		return err
	})
}
