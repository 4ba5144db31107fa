package libraries

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

// startOrigin returns the URL of the server that both sides fetch from. It keeps no state.
// Some of its paths redirect to other.
func startOrigin(t *testing.T, other string) string {
	mux := http.NewServeMux()
	mux.Handle("/files/", http.StripPrefix("/files/", http.FileServer(http.Dir("testdata/origin"))))
	mux.HandleFunc("/echo", echo)
	mux.HandleFunc("/echo/", echo)
	mux.HandleFunc("/api/", echoJSON)
	mux.HandleFunc("POST /test.Mirror/Reflect", mirror)
	addResponsePaths(mux)
	addRedirectPaths(mux, other)
	server := httptest.NewUnstartedServer(mux)
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

// mirror is a procedure of the Connect protocol that answers with the request's message.
func mirror(w http.ResponseWriter, r *http.Request) {
	message, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", r.Header.Get("Content-Type"))
	_, _ = w.Write(message)
}

// echo describes a request. It leaves out the headers that each runtime chooses itself, such as User-Agent.
func echo(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	text := fmt.Sprintf("%s %s\nHost: %s\n", r.Method, r.RequestURI, r.Host)
	for _, name := range []string{"Authorization", "Content-Type", "Cookie", "Referer", "X-Test"} {
		for _, value := range r.Header.Values(name) {
			text += name + ": " + value + "\n"
		}
	}
	w.Header().Set("Content-Type", "text/plain")
	_, _ = fmt.Fprintf(w, "%s\n%s", text, body)
}

// echoJSON describes a request to a client that expects JSON. The result is also a GraphQL response.
func echoJSON(w http.ResponseWriter, r *http.Request) {
	description := httptest.NewRecorder()
	echo(description, r)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(description.Code)
	_ = json.NewEncoder(w).Encode(map[string]any{"data": map[string]string{"request": description.Body.String()}})
}
