//go:build wasip1

// Command guest-go is the loader that the tests talk to, in Go.
package main

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/sdk/abi"
	guest "github.com/cocache/cocache/sdk/wasm"
)

func init() {
	guest.Handle(load)
	guest.HandleAll(loadAll)
}

func main() {}

func loadAll(keys [][]byte, c *guest.Context) []guest.Result {
	results := make([]guest.Result, len(keys))
	for i, k := range keys {
		switch string(k) {
		case "leave-out":
			results[i] = guest.Absent()
		case "forgotten":
		case "short":
			return nil
		default:
			results[i] = load(k, c)
		}
	}
	return results
}

func load(key []byte, c *guest.Context) guest.Result {
	verb, rest, _ := strings.Cut(string(key), "/")
	switch verb {
	case "echo":
		buffer := []byte(rest)
		defer clear(buffer) // the SDK has its own copy
		return guest.Value(buffer)
	case "catch":
		load([]byte(rest), c)
		return guest.Value([]byte("caught"))
	case "respond":
		result := guest.Respond(418, [][2]string{{"x-word", rest}, {"connection", "close"}}, []byte("tea\n\npot"))
		if rest == "once" {
			return result.NoStore()
		}
		return result
	case "tags":
		return guest.Value([]byte("x")).Tags(strings.Split(rest, ",")...)
	case "absent-tags":
		return guest.Absent().Tags(strings.Split(rest, ",")...)
	case "query":
		return query(rest)
	case "size":
		return size(rest)
	case "setting":
		return found(guest.Setting(rest))
	case "sleep":
		return sleep(rest)
	case "log":
		guest.Log(guest.LevelInfo, rest)
		return guest.Value([]byte("ok"))
	case "fetch":
		return fetch(rest)
	case "post":
		return post(rest)
	case "impatient":
		return fetchWith(rest, guest.FetchOptions{Timeout: 200 * time.Millisecond})
	case "follow", "manual", "error":
		if rest != "" {
			return fetchWith(rest, guest.FetchOptions{Redirect: guest.Redirect(verb)})
		}
	case "grpc":
		return callGRPC(rest[0], rest[1:])
	case "get":
		return get(rest)
	case "secret":
		return found(guest.Secret(rest))
	case "random":
		return guest.Value(random())
	case "header":
		return found(guest.Header("X-User"))
	case "traceparent":
		return found(guest.Traceparent())
	case "deadline":
		return guest.Value(strconv.AppendInt(nil, c.Deadline().UnixMilli(), 10))
	case "background":
		return guest.Value(strconv.AppendBool(nil, c.Background()))
	case "previous":
		return guest.Value(strconv.AppendUint(nil, c.PreviousVersion(), 10))
	}
	return fixed(verb)
}

func fixed(key string) guest.Result {
	switch key {
	case "empty":
		return guest.Value(nil)
	case "absent":
		return guest.Absent()
	case "absent-ttl":
		return guest.Absent().TTL(7 * time.Second)
	case "retry":
		return guest.Retry("try later", 3*time.Second)
	case "error":
		return guest.Error("E_LUCK", "no such luck")
	case "ttl":
		return guest.Value([]byte("x")).TTL(5 * time.Minute)
	case "ttl-forever":
		return guest.Value([]byte("x")).Forever()
	case "ttl-zero":
		return guest.Value([]byte("x")).TTL(0)
	case "version":
		return guest.Value([]byte("x")).Version(1<<64 - 1)
	case "no-store":
		return guest.Value([]byte("x")).NoStore()
	case "spin":
		spin()
	case "type":
		return guest.Value([]byte("x")).ContentType("image/png")
	case "crash":
		panic("out of luck")
	case "nonsense":
		return guest.Error("", "an error with a version").Version(1)
	}
	return guest.Error("", "no such key")
}

//go:noinline
func spin() {
	for {
	}
}

func size(digits string) guest.Result {
	n, err := strconv.Atoi(digits)
	if err != nil {
		return guest.Error("", err.Error())
	}
	b := bytes.Repeat([]byte{0}, n)
	for i := range b {
		b[i] = byte(i % 251)
	}
	return guest.Value(b)
}

func found(text string, ok bool) guest.Result {
	if ok {
		return guest.Value([]byte(text))
	}
	return guest.Absent()
}

func sleep(digits string) guest.Result {
	n, err := strconv.Atoi(digits)
	if err != nil {
		return guest.Error("", err.Error())
	}
	time.Sleep(time.Duration(n) * time.Millisecond)
	return guest.Value([]byte("slept"))
}

func fetch(url string) guest.Result {
	r, err := guest.Fetch(guest.Request{URL: url})
	if err != nil {
		return guest.Error("", "fetch: "+err.Error())
	}
	return guest.Value(r.Body)
}

func fetchWith(url string, options guest.FetchOptions) guest.Result {
	r, err := guest.FetchWith(guest.Request{URL: url}, options)
	switch {
	case errors.Is(err, guest.ErrDeadline):
		return guest.Value([]byte("fallback"))
	case err != nil:
		return guest.Error("", err.Error())
	}
	return guest.Value(fmt.Appendf(nil, "%d %s", r.Status, field(r.Header, "Location")))
}

func callGRPC(service byte, url string) guest.Result {
	r, err := guest.FetchWith(guest.Request{
		Method: "POST", URL: url, Header: [][2]string{{"content-type", "application/grpc"}, {"te", "trailers"}},
		Body: []byte{0, 0, 0, 0, 3, 0x0a, 1, service},
	}, guest.FetchOptions{})
	if err != nil {
		return guest.Error("", err.Error())
	}
	return guest.Value(fmt.Appendf(nil, "%s %s", field(r.Trailer, "Grpc-Status"), r.Body))
}

func field(fields [][2]string, name string) string {
	for _, f := range fields {
		if f[0] == name {
			return f[1]
		}
	}
	return ""
}

// post has two requests under way at once and answers what came of them.
func post(url string) guest.Result {
	var pending [2]*guest.Pending
	for i := range pending {
		r := guest.Request{Method: "POST", URL: url, Header: [][2]string{{"X-Word", "hello"}}, Body: []byte("body")}
		var err error
		if pending[i], err = guest.StartFetch(r); err != nil {
			return guest.Error("", err.Error())
		}
	}
	var out []byte
	for _, p := range pending {
		r, err := p.Response()
		if err != nil || !slices.Contains(r.Header, [2]string{"X-Answer", "yes"}) {
			return guest.Error("", fmt.Sprintf("%v, %v", r, err))
		}
		out = fmt.Appendf(out, "%d %s\n", r.Status, r.Body)
	}
	return guest.Value(out)
}

func query(sql string) guest.Result {
	null := guest.SQLValue{}
	buffer := []byte{0, 0xff}
	blob := guest.Bytes(buffer)
	clear(buffer)
	table, err := guest.Query("main", sql, guest.Int(7), null, blob, guest.Array(guest.Text(`a"b`), null))
	if err != nil {
		return guest.Failure(err)
	}
	out := strings.Join(table.Columns, " ") + " "
	for _, row := range table.Rows {
		out += show(guest.Array(row...))
	}
	return guest.Value([]byte(out))
}

func show(v guest.SQLValue) string {
	data := ""
	if v.Kind != abi.ValueArray {
		data = v.String()
	}
	for _, element := range v.Elements() {
		data += show(element)
	}
	return fmt.Sprintf("%d(%s)", v.Kind, data)
}

func random() []byte {
	b := make([]byte, 16)
	rand.Read(b) // never fails
	return b
}

func get(key string) guest.Result {
	v, err := guest.Get("orgs", key)
	switch {
	case errors.Is(err, guest.ErrNotFound):
		return guest.Absent()
	case err != nil:
		return guest.Error("", err.Error())
	}
	return guest.Value(v)
}
