package cocache

import (
	"errors"

	"github.com/cocache/cocache/runtime/loader"
)

// Versioned is a value with its version. Only Value is encoded by the [Codec].
type Versioned[V any] struct {
	Value V
	// Version orders the values of one key, and starts at 1. It comes from the source, such
	// as a row's version or an event's sequence number. A read returns 0 for a value that
	// was written without a version, such as by a loader of cocache-run.
	Version uint64
}

// versionedCodec keeps the version in the entry's header, where Redis compares it.
type versionedCodec[V any] struct{ valueCodec[V] }

func (c versionedCodec[V]) encodeResult(v Versioned[V], found bool) (loader.Result, error) {
	if found && v.Version == 0 { // Redis would accept the value, however old it is
		return loader.Result{}, errors.New("the loader returned a value without a version; set Versioned.Version to at least 1")
	}
	result, err := c.valueCodec.encodeResult(v.Value, found)
	result.Version = v.Version
	return result, err
}

func (c versionedCodec[V]) decodeEntry(data string, version uint64) (Versioned[V], error) {
	value, err := c.decode(data)
	if err != nil {
		return Versioned[V]{}, err
	}
	return Versioned[V]{value, version}, nil
}
