package deploy

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cocache/cocache/host/config"
)

func TestTemporaryFilesOfACrashAreRemoved(t *testing.T) {
	t.Parallel()
	var abandoned string
	newFleet(t).start(func(c *config.Config) {
		abandoned = filepath.Join(c.Deploy.Dir, namespace, ".write-123")
		if err := os.Mkdir(filepath.Dir(abandoned), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(abandoned, []byte("half of an artifact"), 0o600); err != nil {
			t.Fatal(err)
		}
	})
	if _, err := os.Stat(abandoned); !os.IsNotExist(err) {
		t.Errorf("the temporary file is still there: %v", err)
	}
}
