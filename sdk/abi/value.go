package abi

import "encoding/binary"

// Value is one parameter or column value of a SQL query. It is encoded as its kind (1 byte), the
// size of its data (4 bytes) and the data.
//
// The parameters of a query are a sequence of values. Its result is a sequence of arrays: the
// column names, then one array per row. A failed query has one ValueError or ValueRetry instead.
type Value struct {
	Kind uint8
	Data []byte
}

// AppendValue appends an encoded value to b.
func AppendValue[Data []byte | string](b []byte, kind uint8, data Data) []byte {
	b = append(b, kind)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(data)))
	return append(b, data...)
}

// BeginArray appends the header of an array. Append its elements, then call EndArray with start.
func BeginArray(b []byte) (_ []byte, start int) {
	return AppendValue(b, ValueArray, ""), len(b)
}

// EndArray completes the array that extends from start to the end of b.
func EndArray(b []byte, start int) {
	binary.LittleEndian.PutUint32(b[start+1:], uint32(len(b)-start-ValueHeader))
}

// CutValue returns the first value of a sequence, which points into b, and the rest. It returns
// false if b does not start with a whole value.
func CutValue(b []byte) (v Value, rest []byte, ok bool) {
	if len(b) < ValueHeader {
		return Value{}, nil, false
	}
	end := ValueHeader + uint64(binary.LittleEndian.Uint32(b[1:]))
	if end > uint64(len(b)) {
		return Value{}, nil, false
	}
	return Value{Kind: b[0], Data: b[ValueHeader:end:end]}, b[end:], true
}

// Values iterates over a sequence that the host wrote, such as the data of an array in a result.
func Values(b []byte) func(yield func(Value) bool) {
	return func(yield func(Value) bool) {
		v, rest, ok := CutValue(b)
		for ok && yield(v) {
			v, rest, ok = CutValue(rest)
		}
	}
}
