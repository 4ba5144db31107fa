// Command bare answers every request with one response over TLS, to show what net/http itself costs.
//
//	bare ADDRESS CERT-FILE KEY-FILE HEADER-AS-JSON BODY
package main

import (
	"encoding/json"
	"log"
	"maps"
	"net/http"
	"os"
)

func main() {
	var header http.Header
	if err := json.Unmarshal([]byte(os.Args[4]), &header); err != nil {
		log.Fatal(err)
	}
	body := []byte(os.Args[5])
	log.Fatal(http.ListenAndServeTLS(os.Args[1], os.Args[2], os.Args[3], http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		maps.Copy(w.Header(), header)
		_, _ = w.Write(body) // clients disconnect at the end of a run
	})))
}
