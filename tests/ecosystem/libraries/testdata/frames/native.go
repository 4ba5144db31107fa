//go:build !wasip1

// This file makes a reference of a case's function load. The arguments are the origin's URL and a key.
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
)

func main() {
	value, err := load(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	if _, err := os.Stdout.Write(value); err != nil {
		log.Fatal(err)
	}
}

// origin returns the origin's URL.
func origin() string { return os.Args[1] }

// get returns the body that the origin has at a path.
func get(path string) ([]byte, error) {
	response, err := http.Get(origin() + path)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the origin answered %d", response.StatusCode)
	}
	return io.ReadAll(response.Body)
}
