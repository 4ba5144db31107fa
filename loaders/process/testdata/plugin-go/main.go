// Command plugin-go is the loader that the tests talk to, as a program.
package main

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/sdk/process"
)

func main() { process.Serve(process.Loader{Load: load, LoadAll: loadAll}) }

func loadAll(keys [][]byte, c *process.Context) []process.Result {
	results := make([]process.Result, len(keys))
	for i, k := range keys {
		if string(k) == "leave-out" {
			results[i] = process.Absent()
			continue
		}
		results[i] = load(k, c)
	}
	return results
}

func load(key []byte, c *process.Context) process.Result {
	verb, rest, _ := strings.Cut(string(key), "/")
	switch verb {
	case "echo":
		return process.Value([]byte(rest))
	case "tags":
		return process.Value([]byte("x")).Tags(strings.Split(rest, ",")...)
	case "absent-tags":
		return process.Absent().Tags(strings.Split(rest, ",")...)
	case "size":
		return size(rest)
	case "setting":
		return found(c.Setting(rest))
	case "secret":
		return found(c.Secret(rest))
	case "env":
		return process.Value([]byte(strings.Join(os.Environ(), "\n")))
	case "trace":
		return process.Value([]byte(c.Traceparent() + " " + c.Tracestate()))
	case "sleep":
		return sleep(rest, c)
	case "log":
		process.Log(process.LevelInfo, rest)
		return process.Value([]byte("ok"))
	case "background":
		return process.Value(strconv.AppendBool(nil, c.Background()))
	case "previous":
		return process.Value(strconv.AppendUint(nil, c.PreviousVersion(), 10))
	}
	return fixed(verb)
}

func fixed(key string) process.Result {
	switch key {
	case "empty":
		return process.Value(nil)
	case "absent":
		return process.Absent()
	case "absent-ttl":
		return process.Absent().TTL(7 * time.Second)
	case "retry":
		return process.Retry("try later", 3*time.Second)
	case "error":
		return process.Error("E_LUCK", "no such luck")
	case "ttl":
		return process.Value([]byte("x")).TTL(5 * time.Minute)
	case "ttl-forever":
		return process.Value([]byte("x")).Forever()
	case "ttl-zero":
		return process.Value([]byte("x")).TTL(0)
	case "version":
		return process.Value([]byte("x")).Version(1<<64 - 1)
	case "no-store":
		return process.Value([]byte("x")).NoStore()
	case "spin":
		spin()
	case "panic":
		panic("out of luck")
	case "crash":
		go func() { panic("out of all luck") }() // beyond the handler's goroutine it takes the program
		select {}
	case "nonsense":
		return process.Result{}
	}
	return process.Error("", "no such key")
}

func spin() {
	for {
	}
}

func size(digits string) process.Result {
	n, err := strconv.Atoi(digits)
	if err != nil {
		return process.Error("", err.Error())
	}
	b := bytes.Repeat([]byte{0}, n)
	for i := range b {
		b[i] = byte(i % 251)
	}
	return process.Value(b)
}

func found(s string, ok bool) process.Result {
	if ok {
		return process.Value([]byte(s))
	}
	return process.Absent()
}

func sleep(digits string, c *process.Context) process.Result {
	n, err := strconv.Atoi(digits)
	if err != nil {
		return process.Error("", err.Error())
	}
	select {
	case <-time.After(time.Duration(n) * time.Millisecond):
		return process.Value([]byte("slept"))
	case <-c.Done():
		return process.Error("", c.Err().Error())
	}
}
