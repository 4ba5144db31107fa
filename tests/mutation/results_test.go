package mutation

import (
	"fmt"
	"runtime"
	"strings"
	"time"
)

func summary(fences []*fence) string {
	command := "./tests/run mutation"
	if *only != "" {
		command += " -only " + *only
	}
	untested := 0
	for _, f := range fences {
		if len(f.catchers) == 0 {
			untested++
		}
	}
	return fmt.Sprintf(`# Results

%s; %d cores, shared with other work; %s, %s/%s. The command:

    %s

%d mutations were caught. Each patch in [fences/](fences) removes one fence and names the tests that must then fail.
Those tests pass without the patch. Another %d patches name no test and were not run; each says why its fence is redundant.
`, time.Now().Format(time.DateOnly), runtime.NumCPU(), runtime.Version(), runtime.GOOS, runtime.GOARCH, command, len(fences)-untested, untested)
}

func table(fences []*fence) string {
	var b strings.Builder
	b.WriteString("| without the fence | caught by | seconds |\n|---|---|---|\n")
	redundant := 0
	for _, f := range fences {
		var caught []string
		for _, c := range f.catchers {
			caught = append(caught, fmt.Sprintf("`%s` of %s", c.test, strings.TrimPrefix(c.pkg, "./")))
		}
		if f.redundant != "" {
			redundant++
			caught = append(caught, "redundant: "+f.redundant)
		}
		fmt.Fprintf(&b, "| [%s](fences/%s.patch) | %s | %.1f |\n", f.title, f.file, strings.Join(caught, "; "), f.took.Seconds())
	}
	fmt.Fprintf(&b, "\n%d fences, %d of them redundant.\n", len(fences), redundant)
	return b.String()
}
