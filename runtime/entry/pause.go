package entry

import "bytes"

// IsPause reports whether t is the marker that replaces the refresh token of a failed load.
func (t Token) IsPause() bool { return bytes.Count(t[:], []byte{0xff}) == len(t) }
