package postgres

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cocache/cocache/sdk/abi"
)

// convertRows turns rows of PostgreSQL's text output into a result with typed values.
func convertRows(columns []pgconn.FieldDescription, types []columnType, rows []byte) ([]byte, error) {
	out, start := abi.BeginArray(make([]byte, 0, len(rows)+32*len(columns)))
	for _, c := range columns {
		out = abi.AppendValue(out, abi.ValueText, c.Name)
	}
	abi.EndArray(out, start)
	for row := range abi.Values(rows) {
		out, start = abi.BeginArray(out)
		i := 0
		for cell := range abi.Values(row.Data) {
			ok := i < len(types)
			if ok {
				out, ok = appendCell(out, types[i], cell)
			}
			if i++; !ok {
				return nil, &queryError{codeInternal, fmt.Sprintf("column %d has an unexpected text format", i)}
			}
		}
		abi.EndArray(out, start)
	}
	return out, nil
}

func appendCell(b []byte, t columnType, cell abi.Value) (_ []byte, ok bool) {
	switch {
	case cell.Kind == abi.ValueNull:
		return abi.AppendValue(b, abi.ValueNull, ""), true
	case !t.array:
		return appendScalar(b, t.output, cell.Data)
	case bytes.HasPrefix(cell.Data, []byte("{")):
		b, _, ok = appendArray(b, t.output, cell.Data, 1)
		return b, ok
	}
	return abi.AppendValue(b, abi.ValueText, cell.Data), true // "[0:1]={7,8}" would lose its bounds
}

func appendScalar(b []byte, output string, text []byte) (_ []byte, ok bool) {
	kind := abi.ValueText
	switch output {
	case "boolout":
		return abi.AppendValue(b, abi.ValueBool, strconv.FormatBool(string(text) == "t")), true
	case "int2out", "int4out", "int8out", "oidout":
		kind = abi.ValueInteger
	case "float4out", "float8out":
		kind = abi.ValueFloat
	case "json_out", "jsonb_out":
		kind = abi.ValueJSON
	case "byteaout":
		digits, isHex := bytes.CutPrefix(text, []byte(`\x`))
		data, err := hex.AppendDecode(digits[:0], digits)
		return abi.AppendValue(b, abi.ValueBytes, data), isHex && err == nil
	case "timestamp_out":
		text = reformatTime(text, "2006-01-02T15:04:05.999999", "")
	case "timestamptz_out":
		text = reformatTime(text, time.RFC3339Nano, "-07", "-07:00", "-07:00:00")
	}
	return abi.AppendValue(b, kind, text), true
}

// reformatTime rewrites a timestamp with one of the zone layouts in UTC. It leaves alone what
// RFC 3339 cannot express: infinity, and years before 1 or after 9999.
func reformatTime(text []byte, layout string, zones ...string) []byte {
	for _, zone := range zones {
		t, err := time.Parse(time.DateTime+zone, string(text))
		if t = t.UTC(); err == nil && t.Year() >= 1 && t.Year() <= 9999 {
			return t.AppendFormat(nil, layout)
		}
	}
	return text
}

// appendArray converts the array literal at the start of text, such as {1,NULL,"a b"}.
func appendArray(b []byte, output string, text []byte, dimension int) (_, rest []byte, ok bool) {
	b, start := abi.BeginArray(b)
	for text = text[1:]; len(text) > 0 && dimension <= maxDimensions; {
		var element []byte
		switch text[0] {
		case '}':
			abi.EndArray(b, start)
			return b, text[1:], true
		case ',':
			text, ok = text[1:], true
		case '{':
			b, text, ok = appendArray(b, output, text, dimension+1)
		case '"':
			element, text = unquote(text)
			b, ok = appendScalar(b, output, element)
		default:
			end := bytes.IndexAny(text, ",}")
			if end < 0 {
				return nil, nil, false
			}
			if element, text = text[:end], text[end:]; string(element) == "NULL" {
				b, ok = abi.AppendValue(b, abi.ValueNull, ""), true
			} else {
				b, ok = appendScalar(b, output, element)
			}
		}
		if !ok {
			break
		}
	}
	return nil, nil, false
}

// unquote decodes the quoted element at the start of text in place. If the closing quote is
// missing, rest is empty.
func unquote(text []byte) (element, rest []byte) {
	element = text[:0]
	for i := 1; i < len(text); i++ {
		if text[i] == '"' {
			return element, text[i+1:]
		}
		if text[i] == '\\' && i+1 < len(text) {
			i++
		}
		element = append(element, text[i])
	}
	return element, nil
}
