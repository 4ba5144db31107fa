package l1

// This file reads what a tag's key holds. docs/internals/formats.md describes it, and expire-tag.lua writes it.

import (
	"slices"
	"strconv"

	"github.com/cocache/cocache/runtime/entry"
)

// A tag's key holds an ID. After an expiry, a version and the records of expiries follow, the newest first.
// A record is the time of an expiry and the time of the previous one.
const (
	tagIDSize        = len(entry.Token{})
	expiryVersion    = 1
	expiryTimeSize   = 16 // decimal digits of Redis's time in microseconds
	expiryRecordSize = 2 * expiryTimeSize
	maxExpiryRecords = 8

	firstRecordAt = tagIDSize + 1
	// expiredTagIDSize is the length of what an entry records of a tag that has been expired before.
	expiredTagIDSize = firstRecordAt + expiryTimeSize
	maxTagValueSize  = firstRecordAt + maxExpiryRecords*expiryRecordSize

	neverExpired = "0000000000000000"
)

// TagExpiredError is the ErrWitnessRenewed of a tag that was expired, but not invalidated (I48).
type TagExpiredError struct {
	// At is Redis's time, in milliseconds, of the first expiry after the entry was loaded. If the
	// tag no longer has a record of that, At is earlier.
	At int64
}

func (*TagExpiredError) Error() string { return "a tag of the entry was expired" }

// Unwrap returns ErrWitnessRenewed.
func (*TagExpiredError) Unwrap() error { return ErrWitnessRenewed }

// compareTag compares what a tag's key holds with what an entry has recorded of it. The result is one of
// CheckWitnesses.
func compareTag(value, recorded string) error {
	switch {
	case len(value) == tagIDSize && value == recorded:
		return nil
	case !hasExpiries(value) || len(recorded) < tagIDSize || recorded[:tagIDSize] != value[:tagIDSize]:
		return ErrWitnessChanged
	case recorded == value[:expiredTagIDSize]:
		return nil
	}
	previous := neverExpired
	if len(recorded) == expiredTagIDSize {
		previous = recorded[firstRecordAt:]
	}
	if previous > value[firstRecordAt:expiredTagIDSize] { // a failover has lost that expiry
		return ErrWitnessChanged
	}
	expiry := previous // the earliest that the next one can have been
	for record := range slices.Chunk([]byte(value[firstRecordAt:]), expiryRecordSize) {
		if string(record[expiryTimeSize:]) == previous {
			expiry = string(record[:expiryTimeSize])
		}
	}
	microseconds, err := strconv.ParseUint(expiry, 10, 63)
	if err != nil || microseconds == 0 {
		return ErrWitnessChanged
	}
	return &TagExpiredError{At: int64(microseconds / 1000)} //nolint:gosec // it has at most 63 bits
}

func hasExpiries(value string) bool {
	records := len(value) - firstRecordAt
	return records > 0 && records%expiryRecordSize == 0 && value[tagIDSize] == expiryVersion
}
