package harness

import (
	"encoding/csv"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

// RedisBenchmark describes a run of redis-benchmark with 50 connections.
type RedisBenchmark struct {
	Pipeline, Requests int
	CPU                string // the core to run on; empty means any
}

// Run repeats a command and returns the requests per second. An error reply fails the test.
func (b RedisBenchmark) Run(t *testing.T, address string, command ...string) float64 {
	t.Helper()
	host, port, err := net.SplitHostPort(address)
	Check(t, err)
	args := append([]string{"-h", host, "-p", port, "-P", strconv.Itoa(b.Pipeline), "-n", strconv.Itoa(b.Requests), "--csv"}, command...)
	program := prereq.Program(t, "redis-benchmark", "install the package redis-tools")
	if b.CPU != "" {
		program, args = taskset(t), append([]string{"--cpu-list", b.CPU, program}, args...)
	}
	out := output(t, program, args...)
	table, err := csv.NewReader(strings.NewReader(out)).ReadAll()
	if err != nil || len(table) != 2 {
		t.Fatalf("parse the output of redis-benchmark: %v\n%s", err, out)
	}
	rate, err := strconv.ParseFloat(table[1][1], 64)
	Check(t, err)
	return rate
}

func taskset(t *testing.T) string {
	return prereq.Program(t, "taskset", "install the package util-linux")
}
