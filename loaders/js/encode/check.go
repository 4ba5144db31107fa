package encode

import (
	"errors"
	"unicode/utf8"

	"github.com/cocache/cocache/internal/valuesyntax"
)

// Check says whether bytes that a script hands over are a value of the codec.
// It changes nothing, so that they can be kept byte for byte.
func Check(b []byte, codec string) error {
	switch codec {
	case "json":
		if !utf8.Valid(b) {
			return errors.New("the bytes are not UTF-8, which JSON requires")
		}
		if !valuesyntax.ValidJSON(b) {
			return errors.New("the bytes are not a single valid JSON value; for other content, use the string or raw codec")
		}
	case "string":
		if !utf8.Valid(b) {
			return errors.New("the bytes are not UTF-8")
		}
	case "msgpack":
		return valuesyntax.CheckMsgpack(b)
	}
	return nil
}
