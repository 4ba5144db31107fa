// Command command-go is an ordinary Go program that the tests run as a WASI
// command. Its libraries import file functions that they never call.
package main

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"text/template"
	"time"
	_ "time/tzdata"

	"github.com/google/uuid"
)

var runs int

func main() {
	flag.Parse()
	log.SetFlags(0)
	key, err := io.ReadAll(os.Stdin)
	check(err)
	verb, arg, _ := strings.Cut(string(key), "/")
	n, _ := strconv.Atoi(arg)
	switch verb {
	case "echo":
		fmt.Print(arg)
	case "runs":
		runs++
		fmt.Print(runs)
	case "status":
		fmt.Print(http.StatusText(n))
	case "zone":
		zone, err := time.LoadLocation(arg)
		check(err)
		fmt.Print(time.Unix(0, 0).In(zone).Hour())
	case "template":
		check(template.Must(template.New("").Parse("hi {{.}}")).Execute(os.Stdout, arg))
	case "uuid":
		fmt.Print(uuid.NewSHA1(uuid.NameSpaceDNS, []byte(arg)))
	case "hmac":
		fmt.Printf("%.4x", hmac.New(sha256.New, []byte(arg)).Sum(nil))
	case "environment":
		fmt.Print(os.Args, os.Environ())
	case "read":
		_, err := os.ReadFile(arg)
		check(err)
	case "write":
		check(os.WriteFile(arg, nil, 0o600))
	case "size":
		_, err := os.Stdout.Write(bytes.Repeat([]byte("x"), n))
		check(err)
	case "exit":
		fmt.Print("output")
		log.Print("diagnostic")
		os.Exit(n)
	default:
		panic("unknown verb")
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
