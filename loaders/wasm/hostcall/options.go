package hostcall

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/sdk/abi"
)

// maxOptions bounds the options of one request, in bytes.
const maxOptions = 16 << 10

var redirectModes = map[string]capability.Redirect{
	"follow": capability.Follow, "manual": capability.Manual, "error": capability.Refuse,
}

// parseOptions reads the lines `name: value` of fetch_with into r. It refuses an unknown name, because
// the module relies on its effect.
func parseOptions(text string, r *capability.FetchRequest) error {
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ":")
		value = strings.TrimSpace(value)
		switch name {
		case "timeout-ms":
			ms, err := strconv.ParseUint(value, 10, 32)
			if err != nil {
				return badOption("the request option timeout-ms must be a number from 0 to 4294967295, not %.40q", value)
			}
			r.Timeout = time.Duration(ms) * time.Millisecond
		case "redirect":
			mode, ok := redirectModes[value]
			if !ok {
				return badOption("the request option redirect must be follow, manual or error, not %.40q", value)
			}
			r.Redirect = mode
		case "via":
			r.Via = append(r.Via, value)
		default:
			return badOption("unknown request option %.40q; the module may need a newer release of cocache", name)
		}
	}
	return nil
}

func badOption(format, text string) error {
	return &numberedError{abi.ErrBadArgument, fmt.Sprintf(format, text)}
}
