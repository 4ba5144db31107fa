// Package httpvalue is the stored format of an HTTP response. A response is an ordinary cached
// value whose content type is [ContentType], so leases, tags and both tiers treat it like any other.
//
// A value is shared by all its readers. [Encode] therefore removes the fields that belong to one
// connection or one user, and [Check] refuses a value that has any.
package httpvalue

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"strings"
	"time"
)

// ContentType marks a value in this format. Every release refuses an unprintable content type
// from a client, so neither a write nor older data can pass for a response.
const ContentType = "\x00http"

// Codec is the number that an entry with a response has in place of its namespace's codec.
// A reader reloads an entry of a codec that it does not expect, and so never serves these bytes as a value.
const Codec byte = 4

// HandlerCodec replaces Codec in an entry with FlagOfHandler. Such an entry is only for the clients of one host.
const HandlerCodec byte = 5

// IsCodec reports whether an entry with that codec number holds a response.
func IsCodec(id byte) bool { return id == Codec || id == HandlerCodec }

// The offsets of the format. Numbers are big-endian, and times are in milliseconds.
const (
	versionAt    = 0
	kindAt       = 1
	statusAt     = 2
	flagsAt      = 4
	receivedAt   = 6
	initialAgeAt = 14
	lifetimeAt   = 22
	fieldsSizeAt = 30
	fieldsAt     = 34 // lines of the form "Name:value\n", followed by the body

	version = 1
)

// Kind distinguishes a response from the markers that an HTTP cache stores in place of one.
type Kind uint8

const (
	Complete Kind = iota // a response that can be sent
	Variants             // the response depends on the request headers that Vary names
	Pass                 // the response cannot be shared, so each request goes to the origin
	OnDisk               // a response without its body; it is stored as a Pass, see BodyField
)

// IsResponse reports whether k is not a marker. Only a Complete response has its body.
func (k Kind) IsResponse() bool { return k == Complete || k == OnDisk }

// Meta is what a cache knows about a response, apart from its fields and body.
type Meta struct {
	Kind   Kind
	Status int // a marker needs none
	// Received is when the loader got the response, and InitialAge is how old it was then.
	Received   time.Time
	InitialAge time.Duration
	// Lifetime is the freshness lifetime, if the loader computes one.
	Lifetime time.Duration
	// Flags belong to the loader that stored the response.
	Flags uint16
}

// Age returns the age of the response at now. It is at least the initial age, even if the
// clock of the instance that loaded the response is ahead.
func (m Meta) Age(now time.Time) time.Duration {
	return m.InitialAge + max(now.Sub(m.Received), 0)
}

// Response is a parsed value. Its strings share the value's memory.
type Response struct {
	Meta
	Body   string
	fields string
}

var errMalformed = errors.New("malformed response value")

// Parse splits a value without allocating, and a complete response in constant time.
func Parse(value string) (Response, error) {
	if len(value) < fieldsAt || value[versionAt] != version {
		return Response{}, errMalformed
	}
	head := []byte(value[:fieldsAt])
	milliseconds := func(at int) int64 { return int64(binary.BigEndian.Uint64(head[at:])) }
	r := Response{Meta: Meta{
		Kind:       Kind(head[kindAt]),
		Status:     int(binary.BigEndian.Uint16(head[statusAt:])),
		Flags:      binary.BigEndian.Uint16(head[flagsAt:]),
		Received:   time.UnixMilli(milliseconds(receivedAt)),
		InitialAge: time.Duration(milliseconds(initialAgeAt)) * time.Millisecond,
		Lifetime:   time.Duration(milliseconds(lifetimeAt)) * time.Millisecond,
	}}
	size, rest := binary.BigEndian.Uint32(head[fieldsSizeAt:]), value[fieldsAt:]
	if size > MaxFieldBytes || int(size) > len(rest) {
		return Response{}, errMalformed
	}
	if err := r.check(); err != nil {
		return Response{}, err
	}
	r.fields, r.Body = rest[:size], rest[size:]
	if r.Kind == Pass && r.Status == 200 {
		if _, ok := parseDiskBody(r.Get(BodyField)); ok {
			r.Kind = OnDisk
		}
	}
	return r, nil
}

func (m Meta) check() error {
	switch {
	case m.Kind > Pass || m.InitialAge < 0:
		return errMalformed
	case m.Kind != Complete:
		return nil
	case m.Status == 206 || m.Status == 304:
		return fmt.Errorf("a response with status %d cannot be cached, because it is incomplete; remove Range and If-* from the request", m.Status)
	case m.Status < 200 || m.Status > 599:
		return fmt.Errorf("status %d is not between 200 and 599", m.Status)
	}
	return nil
}

// Fields yields the header fields in the order of their canonical names.
func (r Response) Fields() iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for rest := r.fields; rest != ""; {
			line, name, value := rest, rest, ""
			rest = ""
			if end := strings.IndexByte(line, '\n'); end >= 0 { // this runs for each field of each hit, so it avoids the calls of strings.Cut
				line, name, rest = line[:end], line[:end], line[end+1:]
			}
			if colon := strings.IndexByte(line, ':'); colon >= 0 {
				name, value = line[:colon], line[colon+1:]
			}
			if !yield(name, value) {
				return
			}
		}
	}
}

// IsSendable reports whether the fields can be sent unchecked, because none can end its line early.
// [Check] guarantees that for a loaded response, but not for whatever else may have been written to Redis.
func (r Response) IsSendable() bool { return strings.IndexByte(r.fields, '\r') < 0 }

// Get returns the first value of the field with the given canonical name, or "".
func (r Response) Get(name string) string {
	for have, value := range r.Fields() {
		if have == name {
			return value
		}
	}
	return ""
}

// Header returns the fields in a new map, which can be used as an http.Header.
func (r Response) Header() map[string][]string {
	header := map[string][]string{}
	for name, value := range r.Fields() {
		header[name] = append(header[name], value)
	}
	return header
}
