// Package files_test checks large responses, which instances of the binary keep on their disks.
package files_test

import (
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

func TestMain(m *testing.M) {
	prereq.Suite("system")
	m.Run()
}
