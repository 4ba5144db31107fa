package hostcall

// This file gives a guest its arguments and environment variables, which WASI lays out alike.

import (
	"maps"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero/api"
)

// textList is a list of texts, each of which ends with a zero byte.
type textList []string

// arguments has only a program's name. Argument parsers expect that to exist.
var arguments = textList{"loader\x00"}

// environmentOf returns the settings as environment variables, without those that cannot be one.
func environmentOf(settings map[string]string) (variables textList) {
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		value := settings[name]
		if name != "" && !strings.ContainsAny(name, "=\x00") && !strings.Contains(value, "\x00") {
			variables = append(variables, name+"="+value+"\x00")
		}
	}
	return variables
}

// environment is read by the runtime of most languages, so an empty one does not count as a capability.
func (c *Call) environment() textList {
	c.usedCapabilities = c.usedCapabilities || len(c.host.environment) > 0
	return c.host.environment
}

func argsSizes(_ *Call, mem api.Memory, a []uint32) int32 { return arguments.writeSizes(mem, a) }
func argsGet(_ *Call, mem api.Memory, a []uint32) int32   { return arguments.write(mem, a) }

func environSizes(c *Call, mem api.Memory, a []uint32) int32 {
	return c.environment().writeSizes(mem, a)
}
func environGet(c *Call, mem api.Memory, a []uint32) int32 { return c.environment().write(mem, a) }

// writeSizes stores the number of texts at a[0], and their bytes at a[1].
func (l textList) writeSizes(mem api.Memory, a []uint32) int32 {
	size := 0
	for _, text := range l {
		size += len(text)
	}
	return errnoOf(mem.WriteUint32Le(a[0], uint32(len(l))) && mem.WriteUint32Le(a[1], uint32(size)))
}

// write stores the addresses of the texts from a[0] on, and the texts from a[1] on.
func (l textList) write(mem api.Memory, a []uint32) int32 {
	addressAt, textAt := a[0], a[1]
	for _, text := range l {
		if !mem.WriteUint32Le(addressAt, textAt) || !mem.WriteString(textAt, text) {
			return errnoFault
		}
		addressAt += 4
		textAt += uint32(len(text))
	}
	return errnoSuccess
}
