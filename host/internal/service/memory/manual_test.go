package memory

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cocache/cocache/runtime/units"
)

func TestTheManualListsTheDefaultBudgets(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/reference/memory.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, container := range []int64{512, 1024, 2048, 4096, 8192} {
		inContainer(t, container*mebibyte)
		s := Settings{BufferBytes: BufferBudget()}
		row := fmt.Sprintf("| %s | %d | %d | %d | %d |",
			strings.NewReplacer("MiB", " MiB", "GiB", " GiB").Replace(units.SizeText(container*mebibyte)),
			s.localLimit(false)/mebibyte, s.localLimit(true)/mebibyte, LoaderBudget()/mebibyte, s.BufferBytes/mebibyte)
		if !strings.Contains(string(page), row) {
			t.Errorf("memory.md lacks the row %s", row)
		}
	}
}
