package loader

import "errors"

// ErrHostResources reports that the host could not run a loader because it is short of file
// descriptors, processes or memory. The loader is not at fault, and a later load may succeed.
var ErrHostResources = errors.New("the service is short of file descriptors, processes or memory")

// ErrNotStarted reports that a loader declined a call for now. It is valid only for
// requests that set MaxWait.
var ErrNotStarted = errors.New("the loader did not start the call")
