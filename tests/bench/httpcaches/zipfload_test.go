//go:build linux

package httpcaches

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cocache/cocache/tests/bench/internal/harness"
)

// operation reads or invalidates a key.
type operation struct {
	key        int
	invalidate bool
}

// zipfSequence returns the same operations in every run. rand.Zipf cannot be used, because it
// needs an exponent above 1.
func zipfSequence(length int) []operation {
	cumulative, sum := make([]float64, zipfKeys), 0.0
	for rank := range cumulative {
		sum += math.Pow(float64(rank+1), -zipfExponent)
		cumulative[rank] = sum
	}
	random := rand.New(rand.NewPCG(1, 2))
	sequence := make([]operation, length)
	for i := range sequence {
		key, _ := slices.BinarySearch(cumulative, random.Float64()*sum)
		sequence[i] = operation{key, random.Float64() < invalidationShare}
	}
	return sequence
}

// source is the data behind one fleet. A value is a 1 KiB document that names its key and version.
type source struct{ versions [zipfKeys]atomic.Int32 }

func (s *source) value(key string) string {
	n, err := strconv.Atoi(key)
	if err != nil || n < 0 || n >= zipfKeys {
		return "null"
	}
	return document(n, int(s.versions[n].Load()))
}

func document(key, version int) string {
	return harness.Document(strconv.Itoa(key)+":"+strconv.Itoa(version)+":", 1<<10)
}

// hasHad reports whether the body is the current or an earlier value of the key.
func (s *source) hasHad(key int, body []byte) bool {
	fields := bytes.SplitN(body, []byte(":"), 4) // the first colon is JSON's
	if len(fields) != 4 {
		return false
	}
	version, err := strconv.Atoi(string(fields[2]))
	return err == nil && version <= int(s.versions[key].Load()) && string(body) == document(key, version)
}

// fleet is several caches in front of one origin, with the load generator's counts.
type fleet struct {
	name   string
	source *source
	origin *harness.Origin
	nodes  []*harness.Server
	// invalidate returns when the caches have acknowledged the invalidation of the path.
	invalidate func(node *harness.Server, path string) error

	reads, failures atomic.Int64
	firstFailure    atomic.Pointer[error]
	rate            series // successful operations per second
}

func newFleet(t *testing.T, name string) *fleet {
	f := &fleet{name: name, source: &source{}}
	f.origin = harness.StartOrigin(t, originDelay, f.source.value)
	return f
}

// invalidationClient keeps enough connections that invalidations do not have to dial.
var invalidationClient = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: connections, IdleConnTimeout: time.Second}, Timeout: time.Minute}

func send(method, url string, want int) error {
	request, err := http.NewRequest(method, url, nil)
	if err != nil {
		return err
	}
	response, err := invalidationClient.Do(request)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, response.Body)
	if response.StatusCode != want {
		err = fmt.Errorf("%s %s: %s", method, url, response.Status)
	}
	return errors.Join(err, response.Body.Close())
}

// deleteOnOne invalidates a key in cocache, which broadcasts to the other instances.
func deleteOnOne(node *harness.Server, path string) error {
	return send(http.MethodDelete, node.URL(path), http.StatusNoContent)
}

// purgeOnAll invalidates a key in all Varnish nodes concurrently.
func (f *fleet) purgeOnAll(_ *harness.Server, path string) error {
	var purges errgroup.Group
	for _, node := range f.nodes {
		purges.Go(func() error { return send("PURGE", node.URL(path), http.StatusOK) })
	}
	return purges.Wait()
}

// run performs the operations and returns the successful ones per second. Each connection takes
// the next operation when it is free, like a load balancer that ignores the key.
func (f *fleet) run(t *testing.T, operations []operation) float64 {
	var clients []*client
	for range connections {
		for _, node := range f.nodes {
			conn, err := net.Dial("tcp", node.Address)
			harness.Check(t, err)
			defer func() { _ = conn.Close() }()
			harness.Check(t, conn.SetDeadline(time.Now().Add(5*time.Minute)))
			clients = append(clients, &client{fleet: f, node: node, conn: conn, in: bufio.NewReader(conn)})
		}
	}
	var next atomic.Int64
	var running sync.WaitGroup
	began, failedBefore := time.Now(), f.failures.Load()
	for _, c := range clients {
		running.Go(func() {
			for i := next.Add(1); i <= int64(len(operations)); i = next.Add(1) {
				if err := c.perform(operations[i-1]); err != nil {
					t.Errorf("%s: %v", f.name, err)
					return
				}
			}
		})
	}
	running.Wait()
	if t.Failed() {
		t.FailNow()
	}
	return float64(int64(len(operations))-(f.failures.Load()-failedBefore)) / time.Since(began).Seconds()
}

func (f *fleet) countFailure(err error) {
	f.failures.Add(1)
	f.firstFailure.CompareAndSwap(nil, &err)
}

// client is one connection. http.Client would use about as much CPU time as the caches do.
type client struct {
	*fleet
	node *harness.Server
	conn net.Conn
	in   *bufio.Reader
	body bytes.Buffer
}

// perform counts error responses. It returns an error for a wrong value or a broken connection.
func (c *client) perform(op operation) error {
	path := harness.KeyPath(namespace, strconv.Itoa(op.key))
	if op.invalidate {
		c.source.versions[op.key].Add(1)
		if err := c.invalidate(c.node, path); err != nil {
			c.countFailure(err)
		}
		return nil
	}
	c.reads.Add(1)
	if _, err := io.WriteString(c.conn, "GET "+path+" HTTP/1.1\r\nHost: "+c.node.Address+"\r\n\r\n"); err != nil {
		return err
	}
	response, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return err
	}
	c.body.Reset()
	if _, err := c.body.ReadFrom(response.Body); err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		c.countFailure(fmt.Errorf("GET %s: %s: %s", path, response.Status, &c.body))
	} else if !c.source.hasHad(op.key, c.body.Bytes()) {
		return fmt.Errorf("key %d has the wrong value %q", op.key, &c.body)
	}
	return nil
}
