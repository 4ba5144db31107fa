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

// SameValue reports whether two values are equal, apart from the order of their objects' members.
func SameValue(codec policy.Codec, a, b string) bool {
	if codec == policy.JSON && (!json.Valid([]byte(a)) || !json.Valid([]byte(b))) {
		codec = policy.Raw
	}
	return digestOf(codec, cache.Lookup{Value: a}) == digestOf(codec, cache.Lookup{Value: b})
}

// canonical sorts the members of objects, whose order is random in some loaders' languages.
// Larger values are left as they are, because decoding multiplies their size.
func canonical(codec policy.Codec, value string) ([]byte, error) {
	switch {
	case codec == policy.JSON && len(value) <= 1<<20:
		var decoded any
		d := json.NewDecoder(strings.NewReader(value))
		d.UseNumber()
		if err := d.Decode(&decoded); err != nil {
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
