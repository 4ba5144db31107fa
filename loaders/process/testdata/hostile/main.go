// Command hostile is a program that does wrong what its first argument says.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"

	"github.com/cocache/cocache/sdk/process"
	"github.com/cocache/cocache/sdk/process/loaderv1"
)

func main() {
	switch os.Args[1] {
	case "banner":
		fmt.Println("hostile 1.0 starts\nwith two lines")
	case "exit":
		fmt.Fprintln(os.Stderr, "no database at 10.0.0.1")
		os.Exit(1)
	case "early":
		if _, err := os.Stat(os.Args[2]); err != nil {
			fmt.Fprintln(os.Stderr, "no database yet")
			os.Exit(1)
		}
	case "silent":
		fmt.Println("soon")
		time.Sleep(time.Hour)
	case "closed":
		os.Stdout.Close()
		time.Sleep(time.Hour)
	case "ghost":
		fmt.Printf("1|1|unix|%s/none|grpc\n", os.Getenv("PLUGIN_UNIX_SOCKET_DIR"))
		os.Exit(1)
	case "deaf":
		path := os.Getenv("PLUGIN_UNIX_SOCKET_DIR") + "/deaf"
		if _, err := net.Listen("unix", path); err != nil {
			panic(err)
		}
		fmt.Printf("1|1|unix|%s|grpc\n", path)
		time.Sleep(time.Hour)
	case "elsewhere":
		fmt.Printf("1|1|unix|%s|grpc\n", os.Args[2])
		time.Sleep(time.Hour)
	case "tomorrow":
		fmt.Printf("1|2|unix|%s|grpc\n", os.Args[2])
		time.Sleep(time.Hour)
	case "miscount":
		miscount()
	}
	process.Serve(process.Loader{Load: load, Configure: configure})
}

func configure(context.Context, process.Config) error {
	switch os.Args[1] {
	case "unready":
		return errors.New("no table users")
	case "stuck":
		select {}
	}
	return nil
}

var loads atomic.Int64

func load(key []byte, _ *process.Context) process.Result {
	verb, _, _ := strings.Cut(string(key), "/")
	switch verb {
	case "third":
		if loads.Add(1)%3 == 0 {
			fmt.Fprintln(os.Stderr, "the third is too much")
			os.Exit(3)
		}
	case "family":
		return family()
	case "freeze":
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
		time.Sleep(100 * time.Millisecond) // other threads stop a moment later
	case "flood":
		line := bytes.Repeat([]byte("all work and no play\n"), 1000)
		for end := time.Now().Add(time.Second); time.Now().Before(end); {
			_, _ = syscall.Write(2, line)
		}
	case "hold-48MiB":
		held := bytes.Repeat([]byte{1}, 48<<20)
		time.Sleep(time.Minute)
		return process.Value(held)
	case "grow":
		for all := [][]byte{}; ; {
			all = append(all, bytes.Repeat([]byte{1}, 1<<20))
		}
	}
	return process.Value(key)
}

// family starts a process that goes on, and holds what it inherited.
func family() process.Result {
	cmd := exec.Command("/bin/sleep", "600")
	cmd.Stdout, cmd.Stderr = os.NewFile(1, "stdout"), os.NewFile(2, "stderr")
	if err := cmd.Start(); err != nil {
		return process.Error("", err.Error())
	}
	return process.Value(strconv.AppendInt(nil, int64(cmd.Process.Pid), 10))
}

// miscount serves batches with one result, whatever was asked.
func miscount() {
	plugin.Serve(&plugin.ServeConfig{
		HandshakeConfig: plugin.HandshakeConfig{
			ProtocolVersion: loaderv1.ProtocolVersion, MagicCookieKey: loaderv1.CookieKey, MagicCookieValue: loaderv1.CookieValue,
		},
		Plugins:    plugin.PluginSet{"loader": miscounting{}},
		GRPCServer: plugin.DefaultGRPCServer,
	})
	os.Exit(0)
}

type miscounting struct {
	plugin.NetRPCUnsupportedPlugin
	loaderv1.UnimplementedLoaderServer
}

func (m miscounting) GRPCServer(_ *plugin.GRPCBroker, s *grpc.Server) error {
	loaderv1.RegisterLoaderServer(s, m)
	return nil
}

func (miscounting) GRPCClient(context.Context, *plugin.GRPCBroker, *grpc.ClientConn) (any, error) {
	return nil, errors.New("not a host")
}

func (miscounting) Configure(context.Context, *loaderv1.ConfigureRequest) (*loaderv1.ConfigureResponse, error) {
	return &loaderv1.ConfigureResponse{LoadAll: true}, nil
}

func (miscounting) Load(context.Context, *loaderv1.LoadRequest) (*loaderv1.LoadResponse, error) {
	return &loaderv1.LoadResponse{Result: &loaderv1.Result{Outcome: &loaderv1.Result_Absent{}}}, nil
}

func (miscounting) LoadAll(context.Context, *loaderv1.LoadAllRequest) (*loaderv1.LoadAllResponse, error) {
	return &loaderv1.LoadAllResponse{Results: []*loaderv1.Result{{}}}, nil
}
