package web

import (
	"sync"

	"github.com/dlclark/regexp2/v2"
)

// allowDeepBacktracking lifts regexp2's limit on the backtracking stack. goja
// reports a match that exceeds it as no match, which ordinary patterns reach on
// inputs of some tens of kilobytes. The loader's memory limit applies instead.
var allowDeepBacktracking = sync.OnceFunc(func() {
	regexp2.DefaultOptimizationOptions.MaxBacktrackingStackSize = -1
})
