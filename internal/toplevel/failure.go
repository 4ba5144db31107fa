package toplevel

// ExternalError is the failure of a script's top level, or of a module's initializer, that has sent a request or
// a query. An outage may be the cause whatever the code has received, because a gateway can answer in the
// origin's place with any status.
type ExternalError struct{ Err error }

func (e *ExternalError) Error() string { return e.Err.Error() }
func (e *ExternalError) Unwrap() error { return e.Err }
