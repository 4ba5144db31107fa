// Command api is the origin that the guides use: a small API of users and their orders.
//
//	GET /users, /users/{id}, /orders/{id}   read
//	PUT /users/{id}                         replaces a user with the JSON in the body
//	GET /reads                              returns the number of reads so far
//	PUT /trouble?delay=2s&status=503        makes later reads slow or fail; without a query, ends that
//	any /echo/…?Vary=Accept&status=404      returns the request, with the query's capitalized names as headers
package main

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"
)

type user struct {
	ID   int    `json:"id"`
	Name string `json:"name"`
	Org  string `json:"org"`
}

type api struct {
	mu     sync.Mutex // guards all fields
	users  []user     // the ID is the index plus 1
	reads  int
	delay  time.Duration
	status int
}

func main() {
	address := flag.String("listen", "127.0.0.1:3000", "the address to listen on")
	flag.Parse()
	a := &api{status: http.StatusOK, users: []user{{1, "Ada", "acme"}, {2, "Lin", "acme"}, {3, "Max", "globex"}}}

	mux := http.NewServeMux()
	mux.Handle("GET /users", a.read(func(int) any { return a.users }))
	mux.Handle("GET /users/{id}", a.read(func(id int) any { return a.users[id-1] }))
	mux.Handle("GET /orders/{id}", a.read(func(id int) any { return []int{100*id + 1, 100*id + 2} }))
	mux.HandleFunc("PUT /users/{id}", a.replaceUser)
	mux.HandleFunc("GET /reads", a.countReads)
	mux.HandleFunc("PUT /trouble", a.setTrouble)
	mux.HandleFunc("/echo", echo)
	mux.HandleFunc("/echo/", echo)

	listener, err := net.Listen("tcp", *address)
	if err != nil {
		log.Fatal(err)
	}
	log.Println("serving", listener.Addr())
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	log.Fatal(server.Serve(listener))
}

// idOf returns the ID in a request's path, or false if no user has it.
func (a *api) idOf(r *http.Request) (int, bool) {
	id, err := strconv.Atoi(r.PathValue("id"))
	return id, err == nil && id >= 1 && id <= len(a.users)
}

// read answers with the data as it was before the delay, as a slow database would.
func (a *api) read(data func(id int) any) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		a.mu.Lock()
		a.reads++
		delay, status := a.delay, a.status
		id, found := a.idOf(r)
		if status == http.StatusOK && !found && r.PathValue("id") != "" {
			status = http.StatusNotFound
		}
		var answer any = map[string]string{"error": http.StatusText(status)}
		if status == http.StatusOK {
			answer = data(id)
		}
		body, _ := json.Marshal(answer) // these types cannot fail
		a.mu.Unlock()

		time.Sleep(delay)
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = w.Write(append(body, '\n')) // the client may have gone
	}
}

func (a *api) replaceUser(w http.ResponseWriter, r *http.Request) {
	var u user
	if err := json.NewDecoder(r.Body).Decode(&u); err != nil {
		http.Error(w, "the body must be a user in JSON: "+err.Error(), http.StatusBadRequest)
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	id, found := a.idOf(r)
	if !found {
		http.NotFound(w, r)
		return
	}
	u.ID = id
	a.users[id-1] = u
	w.WriteHeader(http.StatusNoContent)
}

func (a *api) countReads(w http.ResponseWriter, _ *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	_, _ = fmt.Fprintln(w, "reads:", a.reads) // the client may have gone
}

func (a *api) setTrouble(w http.ResponseWriter, r *http.Request) {
	delay, badDelay := time.ParseDuration(cmp.Or(r.FormValue("delay"), "0"))
	status, badStatus := strconv.Atoi(cmp.Or(r.FormValue("status"), "200"))
	if badDelay != nil || badStatus != nil || status < 200 || status > 599 {
		http.Error(w, "delay must be a duration such as 2s, and status must be from 200 to 599", http.StatusBadRequest)
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.delay = delay
	a.status = status
	w.WriteHeader(http.StatusNoContent)
}

// echo shows what reaches an origin, and lets the client choose the response's status and headers.
func echo(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	status, err := strconv.Atoi(cmp.Or(query.Get("status"), "200"))
	if err != nil || status < 200 || status > 599 {
		http.Error(w, "status must be from 200 to 599", http.StatusBadRequest)
		return
	}
	for name, values := range query {
		if name != "" && 'A' <= name[0] && name[0] <= 'Z' {
			w.Header()[http.CanonicalHeaderKey(name)] = values
		}
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "%s %s\nHost: %s\n", r.Method, r.RequestURI, r.Host) // the client may have gone
	_ = r.Header.Write(w)
}
