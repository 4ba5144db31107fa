//go:build wasip1

package wasm

import (
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"github.com/cocache/cocache/sdk/abi"
)

// SQLValue is a parameter or a column value. The zero value is NULL.
type SQLValue struct {
	// Kind is one of the abi.Value constants.
	Kind uint8
	// Data holds the bytes of a bytea, and the exact text of any other type except an array.
	Data []byte
}

// Text returns a parameter whose type PostgreSQL infers, like that of a quoted literal.
func Text(s string) SQLValue { return SQLValue{abi.ValueText, []byte(s)} }

// Int returns an integer parameter.
func Int(n int64) SQLValue { return SQLValue{abi.ValueInteger, strconv.AppendInt(nil, n, 10)} }

// Bytes returns a bytea parameter with a copy of b.
func Bytes(b []byte) SQLValue { return SQLValue{abi.ValueBytes, slices.Clone(b)} }

// Array returns an array parameter, as for "id = any($1)".
func Array(elements ...SQLValue) SQLValue { return SQLValue{abi.ValueArray, encodeValues(elements)} }

// IsNull reports whether the value is NULL.
func (v SQLValue) IsNull() bool { return v.Kind == abi.ValueNull }

// String returns the value's text.
func (v SQLValue) String() string { return string(v.Data) }

// Int parses the value as an integer.
func (v SQLValue) Int() (int64, error) { return strconv.ParseInt(string(v.Data), 10, 64) }

// Elements returns the elements of an array, or nil for any other value.
func (v SQLValue) Elements() []SQLValue {
	if v.Kind != abi.ValueArray {
		return nil
	}
	var elements []SQLValue
	for element := range abi.Values(v.Data) {
		elements = append(elements, SQLValue(element))
	}
	return elements
}

func encodeValues(values []SQLValue) []byte {
	var b []byte
	for _, v := range values {
		b = abi.AppendValue(b, v.Kind, v.Data)
	}
	return b
}

// Table is the result of a query.
type Table struct {
	Columns []string
	Rows    [][]SQLValue
}

// QueryError is a failed query.
type QueryError struct {
	Code      string // SQLSTATE
	Message   string
	Temporary bool // a retry may succeed
}

func (e *QueryError) Error() string { return e.Message }

// Query runs one read-only statement on a database in loader.allow.databases.
func Query(database, sql string, params ...SQLValue) (*Table, error) {
	encoded := encodeValues(params)
	h := hostQuery(text(database), uint32(len(database)), text(sql), uint32(len(sql)),
		unsafe.Pointer(unsafe.SliceData(encoded)), uint32(len(encoded)))
	if h < 0 {
		return nil, hostError(h)
	}
	p := &Pending{handle: h}
	result, err := io.ReadAll(p)
	if err := errors.Join(err, p.Close()); err != nil {
		return nil, err
	}
	first, rows, _ := abi.CutValue(result)
	if first.Kind != abi.ValueArray {
		code, message, _ := strings.Cut(string(first.Data), " ")
		return nil, &QueryError{code, message, first.Kind == abi.ValueRetry}
	}
	t := &Table{}
	for name := range abi.Values(first.Data) {
		t.Columns = append(t.Columns, string(name.Data))
	}
	for row := range abi.Values(rows) {
		t.Rows = append(t.Rows, SQLValue(row).Elements())
	}
	return t, nil
}

// Failure returns the Result for an error: Retry for a temporary QueryError, and Error otherwise.
func Failure(err error) Result {
	var query *QueryError
	switch {
	case !errors.As(err, &query):
		return Error("", err.Error())
	case query.Temporary:
		return Retry(err.Error(), 0)
	}
	return Error(query.Code, err.Error())
}
