package caller

// Spared ends a read that has found another reader's value where it would have loaded its own. See
// cache.Options.Spares. The value may have expired long ago, so nobody may be answered with it.
type Spared struct{ Value, ContentType string }

func (*Spared) Error() string { return "the key holds a value for other readers" }
