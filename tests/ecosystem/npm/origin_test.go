package npm_test

import (
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
)

// startOrigin returns the URL of a server that echoes requests as JSON.
func startOrigin(t *testing.T) string {
	mux := http.NewServeMux()
	mux.HandleFunc("/", echo)
	mux.HandleFunc("/wrap/{field}", echo)
	mux.Handle("/redirect", http.RedirectHandler("/target", http.StatusFound))
	mux.HandleFunc("/hang", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	mux.HandleFunc("/close", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	mux.HandleFunc("/status/{code}", func(w http.ResponseWriter, r *http.Request) {
		code, _ := strconv.Atoi(r.PathValue("code"))
		w.WriteHeader(code)
	})
	mux.HandleFunc("/hex/{bytes}", func(w http.ResponseWriter, r *http.Request) {
		body, _ := hex.DecodeString(r.PathValue("bytes"))
		w.Header()["Date"] = nil
		w.Header()["Set-Cookie"] = []string{"a=1", "b=2"}
		_, _ = w.Write(body)
	})
	mux.HandleFunc("/mirror", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-A", r.Header.Get("X-A"))
		_, _ = io.WriteString(w, hex.EncodeToString([]byte(r.Header.Get("X-A"))))
	})
	mux.HandleFunc("/events/", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "data: {\"n\":1}\n\ndata: {\"n\":\"é\"}\n\ndata: [DONE]\n\n")
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

func echo(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	request := map[string]any{"method": r.Method, "url": r.RequestURI, "body": string(body)}
	for _, name := range []string{"authorization", "cache-control", "content-type", "referer", "x-a"} {
		if value := strings.Join(r.Header.Values(name), ", "); value != "" {
			request[name] = value
		}
	}
	if field := r.PathValue("field"); field != "" {
		request = map[string]any{field: request}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(request)
}
