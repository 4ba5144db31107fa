//go:build !wasip1

package main

import (
	"fmt"
	"os"
)

func main() { fmt.Println(describe(os.Args[1])) }
