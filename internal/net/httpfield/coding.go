package httpfield

import (
	"net/textproto"
	"strconv"
	"strings"
)

// AcceptsGzip reports whether Accept-Encoding allows gzip: by that name, else as x-gzip, else as *.
func AcceptsGzip(lines []string) bool {
	if len(lines) > 0 && strings.HasPrefix(lines[0], "gzip,") { // as browsers send it; this runs for each hit
		return true
	}
	for _, coding := range [...]string{"gzip", "x-gzip", "*"} {
		if accepted, listed := AcceptsCoding(lines, coding); listed {
			return accepted
		}
	}
	return false
}

// AcceptsCoding looks for exactly this name in Accept-Encoding. The first member with the name
// decides. It refuses the coding if its weight is zero or malformed.
func AcceptsCoding(lines []string, coding string) (accepted, listed bool) {
	for member := range Members(lines) {
		name, parameter, _ := strings.Cut(member, ";")
		if !strings.EqualFold(textproto.TrimString(name), coding) {
			continue
		}
		_, number, weighted := strings.Cut(parameter, "=")
		if !weighted {
			return true, true
		}
		weight, err := strconv.ParseFloat(textproto.TrimString(number), 64)
		return err == nil && weight > 0, true
	}
	return false, false
}
