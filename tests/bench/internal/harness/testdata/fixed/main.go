// Command fixed answers every request with the same bytes, and parses nothing. It shows the rate that
// the machine and the load generator allow a server with a goroutine for each connection.
//
//	fixed ADDRESS RESPONSE
package main

import (
	"bufio"
	"log"
	"net"
	"os"
)

func main() {
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			log.Fatal(err)
		}
		go serve(conn, []byte(os.Args[2]))
	}
}

// serve answers each empty line, which ends a request without a body.
func serve(conn net.Conn, response []byte) {
	defer func() { _ = conn.Close() }()
	for in := bufio.NewReader(conn); ; {
		line, err := in.ReadSlice('\n')
		if err == nil && string(line) == "\r\n" {
			_, err = conn.Write(response)
		}
		if err != nil {
			return
		}
	}
}
