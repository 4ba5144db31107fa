package loader

import "errors"

// ErrHostResources reports that the host could not run a loader because it is short of file
// descriptors, processes or memory. The loader is not at fault, and a later load may succeed.
var ErrHostResources = errors.New("the service is short of file descriptors, processes or memory")

// ErrNotStarted reports that a call gave up its place in the loader's queue after
// Request.MaxWait. It is valid only for requests that set MaxWait.
var ErrNotStarted = errors.New("the loader is too busy to start the call")
