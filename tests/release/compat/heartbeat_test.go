package compat_test

import (
	"crypto/rand"
	"io"
	"net"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
	"github.com/cocache/cocache/tests/wire"
)

// testLossDetection checks that a reader of one build finds a lost frame from a writer of another.
func testLossDetection(t *testing.T, writerBinary, readerBinary string) {
	const heartbeat = 250 * time.Millisecond // as in the configuration
	redis := redistest.Start(t)
	lossy := wire.To(redis.Addr)
	serve := func(binary, address string) instance {
		shell := servicetest.Shell{Env: []string{"REDIS=" + address}}
		return instance{Service: shell.Serve(t, binary, "testdata/heartbeat.yaml"), t: t, binary: binary}
	}
	writer, reader := serve(writerBinary, redis.Addr), serve(readerBinary, listenFor(t, lossy))
	resets := func(i instance, cause string) []string {
		return regexp.MustCompile(`(?m)^cocache_resets_total.*cause="`+cause+`.*`).FindAllString(i.admin("GET /metrics"), -1)
	}
	writer.expect(write("PUT lazy/keys/k", `"first"`, ""))
	reader.expect(get("lazy/keys/k", `"first"`))

	// A stalled machine can cause a reset, so one period without any is enough.
	servicetest.Eventually(t, "a write and its announcements pass without a reset", func() bool {
		before, value := append(resets(reader, ""), resets(writer, "")...), `"`+rand.Text()+`"`
		writer.expect(write("PUT lazy/keys/k", value, ""))
		reader.await(get("lazy/keys/k", value))
		time.Sleep(6 * heartbeat)
		return slices.Equal(before, append(resets(reader, ""), resets(writer, "")...))
	})

	// A loss shortly after a reset is covered by shorter L2 lifetimes instead, so repeat it.
	before := resets(reader, "audit")
	servicetest.Eventually(t, "the reader detects a lost frame", func() bool {
		lossy.Lose("lost-key")
		writer.expect(write("PUT lazy/keys/lost-key", `"one"`, ""))
		return !slices.Equal(before, resets(reader, "audit"))
	})
}

// listenFor returns a loopback address whose connections go through w.
func listenFor(t *testing.T, w *wire.Wire) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(func() {
		_ = listener.Close()
		running.Wait()
	})
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := w.Dial(t.Context())
			if err != nil {
				_ = client.Close()
				continue
			}
			running.Go(func() { forward(server, client) })
			running.Go(func() { forward(client, server) })
		}
	})
	return listener.Addr().String()
}
