package entry

import "encoding/binary"

// DecodeHead reads an entry apart from its value, of which s may have any part. It does not verify the
// digest. If s ends before the value begins, DecodeHead returns only a greater length to try.
func DecodeHead(s string) (e Entry, needed int, err error) {
	if err := e.decodeHeader(s); err != nil {
		return Entry{}, 0, err
	}
	typeAt := HeaderSize + int(s[digestSizeAt])
	payloadAt := typeAt + int(s[typeSizeAt])
	needed = payloadAt
	isExtended := Format(s[formatAt]) == Extended
	if isExtended {
		needed += extensionHeader
		if len(s) >= needed {
			needed += int(binary.BigEndian.Uint32([]byte(s[needed-4 : needed])))
		}
	}
	if len(s) < needed {
		return Entry{}, needed, nil
	}
	e.Codec, e.Digest, e.ContentType = s[codecAt], s[HeaderSize:typeAt], s[typeAt:payloadAt]
	if isExtended {
		if _, _, err := e.decodeValidity(s[payloadAt:]); err != nil {
			return Entry{}, 0, err
		}
	}
	return e, 0, nil
}
