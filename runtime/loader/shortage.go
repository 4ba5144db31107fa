package loader

import "errors"

// ErrHostResources reports that the host could not run a loader because it is short of file
// descriptors, processes or memory. The loader is not at fault, and a later load may succeed.
var ErrHostResources = errors.New("the service is short of file descriptors, processes or memory")

// ErrNotStarted reports that a loader declined a call for now. The call is repeated if its
// requests set MaxWait. Otherwise the readers are told that the cache is overloaded.
var ErrNotStarted = errors.New("the loader did not start the call")
