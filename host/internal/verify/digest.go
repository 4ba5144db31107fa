package verify

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"strings"

	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/vmihailenco/msgpack/v5"
)

const maxDecodedJSON = 1 << 20

// digest stands for a result, so that a sample of large values needs little memory.
type digest struct {
	kind   cache.Kind
	status int // of an HTTP response
	sum    [sha256.Size]byte
}

// digestOf covers only the status and the body of an HTTP response, because headers such as Date
// change with every load.
func digestOf(codec policy.Codec, found cache.Lookup) digest {
	var response httpvalue.Response
	if found.ContentType == httpvalue.ContentType {
		response, _ = httpvalue.Parse(found.Value) // the cache has checked it
		if found.Value = response.Body; !json.Valid([]byte(found.Value)) {
			codec = policy.Raw
		}
	}
	content, err := canonical(codec, found.Value)
	if err != nil { // no value, or one with an extension that we cannot decode
		content = []byte(found.Value)
	}
	return digest{found.Kind, response.Status, sha256.Sum256(content)}
}

// Comparable returns the decoded form of a JSON value. Any other value becomes a text that does not depend
// on the order of its objects' members.
func Comparable(codec policy.Codec, value string) any {
	type opaque string // unlike any JSON string
	if codec == policy.JSON && len(value) <= maxDecodedJSON && json.Valid([]byte(value)) {
		decoded, _ := decodeJSON(value) // it is valid
		return decoded
	}
	if content, err := canonical(codec, value); codec == policy.Msgpack && err == nil {
		return opaque(content)
	}
	return opaque(value)
}

func decodeJSON(value string) (decoded any, err error) {
	d := json.NewDecoder(strings.NewReader(value))
	d.UseNumber()
	err = d.Decode(&decoded)
	return decoded, err
}

// canonical sorts the members of objects, whose order is random in some loaders' languages.
// Larger values are left as they are, because decoding multiplies their size.
func canonical(codec policy.Codec, value string) ([]byte, error) {
	switch {
	case codec == policy.JSON && len(value) <= maxDecodedJSON:
		decoded, err := decodeJSON(value)
		if err != nil {
			return nil, err
		}
		return json.Marshal(decoded)
	case codec == policy.Msgpack && len(value) <= 64<<10:
		decoded, err := msgpack.NewDecoder(strings.NewReader(value)).DecodeInterface()
		if err != nil {
			return nil, err
		}
		var out bytes.Buffer
		err = msgpack.NewEncoder(&out).SetSortMapKeys(true).Encode(decoded)
		return out.Bytes(), err
	}
	return []byte(value), nil
}
