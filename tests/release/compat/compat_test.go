// Package compat_test compares the working tree with the last release: its Go API, its interfaces and its documented
// programs. It also upgrades a running fleet from that release. The package stored has the tests of stored data.
package compat_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

func parallel(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		test(t)
	})
}

// origin returns "KEY@REVISION" for every key but "absent".
type origin struct {
	url             string
	revision, calls atomic.Int64
	gate            sync.RWMutex // requests wait while it is locked
}

func startOrigin(t *testing.T) *origin {
	o := new(origin)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		key := r.URL.Path[1:]
		value := o.value(key)
		o.calls.Add(1)
		o.gate.RLock()
		defer o.gate.RUnlock()
		if key == "absent" {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = fmt.Fprint(w, value)
	}))
	t.Cleanup(server.Close)
	o.url = server.URL
	return o
}

func (o *origin) value(key string) string { return fmt.Sprintf(`"%s@%d"`, key, o.revision.Load()) }

const operator = "Authorization: Bearer operator"

// instance is a running build.
type instance struct {
	servicetest.Service
	t      *testing.T
	binary string
}

// exchange is a request and the response that it must get. A relative path is below /v1/namespaces/.
// A path that starts with /admin/ goes to the admin listener, and any other to the proxy listener.
// header has one header per line.
type exchange struct {
	request, body, header string
	status                int
	contains              string
}

// get is a successful read.
func get(path, contains string) exchange {
	return exchange{request: "GET " + path, status: http.StatusOK, contains: contains}
}

// absent is a read of a key that does not exist.
func absent(path string) exchange {
	return exchange{request: "GET " + path, status: http.StatusNotFound, contains: `"key-not-found"`}
}

// with returns the exchange with one more request header.
func (e exchange) with(header string) exchange {
	e.header += "\n" + header
	return e
}

// write is a successful PUT, POST or DELETE.
func write(request, body, header string) exchange {
	return exchange{request: request, body: body, header: header, status: http.StatusNoContent}
}

// try sends the request, and returns an error unless it gets the expected response.
func (i instance) try(e exchange) (servicetest.Response, error) {
	address, request, header := i.HTTP, servicetest.InNamespace(e.request), operator+"\n"+e.header
	if strings.Contains(e.request, " /admin/") {
		address, request = i.Admin, e.request
	} else if strings.Contains(e.request, " /") {
		address, request, header = i.Proxy, e.request, e.header
	}
	r, err := servicetest.Try(address, request, e.body, strings.Split(header, "\n")...)
	if err == nil && (r.Status != e.status || !strings.Contains(r.Body, e.contains)) {
		err = fmt.Errorf("%s: %s = %d %.300q, want %d with %.80q", i.binary, e.request, r.Status, r.Body, e.status, e.contains)
	}
	return r, err
}

// expect runs exchanges in order and returns the last response.
func (i instance) expect(exchanges ...exchange) (last servicetest.Response) {
	i.t.Helper()
	for _, e := range exchanges {
		var err error
		if last, err = i.try(e); err != nil {
			i.t.Error(err)
		}
	}
	return last
}

// await repeats a request until it gets the expected response.
func (i instance) await(e exchange) {
	i.t.Helper()
	var err error
	defer func() {
		if err != nil {
			i.t.Log("last attempt:", err)
		}
	}()
	servicetest.Eventually(i.t, e.request+" returns "+e.contains, func() bool {
		_, err = i.try(e)
		return err == nil
	})
}

// admin returns the body of a successful request to the admin listener.
func (i instance) admin(request string) string {
	i.t.Helper()
	r := servicetest.Do(i.t, i.Admin, request, "", operator)
	if r.Status != http.StatusOK {
		i.t.Fatalf("%s: %s = %d %s", i.binary, request, r.Status, r.Body)
	}
	return r.Body
}

func (i instance) explain(path string) string {
	i.t.Helper()
	return i.admin("GET /admin/v1/namespaces/" + path + "/explain")
}
