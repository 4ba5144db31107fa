package verify

import (
	"bytes"
	"crypto/sha256"

	"github.com/cocache/cocache/internal/jsondiff"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/codec"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/vmihailenco/msgpack/v5"
)

// Larger values are compared byte for byte, because decoding multiplies their size.
const (
	maxDecodedJSON    = 1 << 20
	maxDecodedMsgpack = 64 << 10
)

// smallValue is the size up to which decoding takes too little memory to need a turn.
const smallValue = 8 << 10

var decoding = make(chan struct{}, 1)

// AwaitDecoding waits until no other large values are being compared on this instance. size is that of the
// largest value. Until it calls done, the caller must not wait for anything.
func AwaitDecoding(size int) (done func()) {
	if size <= smallValue {
		return func() {}
	}
	decoding <- struct{}{}
	return func() { <-decoding }
}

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
		found.Value = response.Body
		if codec != policy.JSON {
			codec = policy.Raw
		}
	}
	defer AwaitDecoding(len(found.Value))()
	d := digest{kind: found.Kind, status: response.Status}
	switch value := Comparable(codec, found.Value, false).(type) {
	case jsondiff.Text:
		d.sum = value.Digest()
	case opaque:
		d.sum = sha256.Sum256([]byte(value))
	}
	return d
}

// opaque is a value that is compared as a whole. It is unlike any JSON string.
type opaque string

// Comparable returns a value in a form for jsondiff. That does not depend on the order of its objects'
// members, which is random in some loaders' languages. isChecked means that the value has passed
// codec.Check for that format. It needs AwaitDecoding.
func Comparable(format policy.Codec, value string, isChecked bool) any {
	switch {
	case format == policy.JSON && len(value) <= maxDecodedJSON && (isChecked || codec.ValidJSONString(value)):
		return jsondiff.Index(value)
	case format == policy.Msgpack && len(value) <= maxDecodedMsgpack:
		if sorted, err := sortMsgpack([]byte(value)); err == nil { // it may have an extension that we cannot decode
			return opaque(sorted)
		}
	}
	return opaque(value)
}

func sortMsgpack(value []byte) ([]byte, error) {
	if err := codec.CheckMsgpack(value); err != nil { // the library recurses
		return nil, err
	}
	decoded, err := msgpack.NewDecoder(bytes.NewReader(value)).DecodeInterface()
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = msgpack.NewEncoder(&out).SetSortMapKeys(true).Encode(decoded)
	return out.Bytes(), err
}
