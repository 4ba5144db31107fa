package guestresult

import (
	"strconv"
	"strings"

	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/loader"
)

// Held is the body of a fetched response that the service has kept instead of sending it to a
// worker. It is available until the call ends.
type Held struct {
	ID uint64
	// Load gets the bytes from the service. Later calls return the same slice.
	Load func() ([]byte, error)

	isClaimed bool
}

// Claim reports whether a result may refer to h. The service uses a held body only once, so a clone has to load it.
func (h *Held) Claim() bool {
	isFirst := !h.isClaimed
	h.isClaimed = true
	return isFirst
}

// heldPrefix starts the content type of a result whose body is still in the service. The cache
// would refuse such a result.
const heldPrefix = httpvalue.ContentType + " held "

// Refer makes h the body of a result that was made from a response without one.
func (h *Held) Refer(r *loader.Result) { r.ContentType = heldPrefix + strconv.FormatUint(h.ID, 10) }

// HeldID returns the ID of the body that r refers to, if any.
func HeldID(r loader.Result) (id uint64, ok bool) {
	digits, ok := strings.CutPrefix(r.ContentType, heldPrefix)
	if !ok {
		return 0, false
	}
	id, err := strconv.ParseUint(digits, 10, 64)
	return id, err == nil
}

// Complete replaces the reference in r by the body.
func Complete(r loader.Result, body []byte, maxOutput int64) (loader.Result, error) {
	if int64(len(r.Value)+len(body)) > maxOutput {
		return loader.Result{}, TooLarge(maxOutput)
	}
	r.Value, r.ContentType = append(r.Value, body...), httpvalue.ContentType // the body ends the value
	return r, nil
}
