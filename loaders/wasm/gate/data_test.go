package gate

import (
	"bytes"
	"slices"
	"testing"

	"github.com/tetratelabs/wazero"
)

// withData is a module of one page that has four bytes at each offset.
func withData(offsets []int32, announced bool) []byte {
	out := section(slices.Clone(header), sectionMemory, []byte{1, 0, 1})
	if announced {
		out = section(out, sectionDataCount, []byte{byte(len(offsets))})
	}
	data := code{byte(len(offsets))}
	for i, offset := range offsets {
		data = append(data, 0)
		data.constant(opI32Const, int64(offset))
		data.op(opEnd)
		data = append(data, 4, 'a', 'b', 'c', byte('0'+i))
	}
	return section(out, sectionData, data)
}

func TestDataSegmentsAreJoined(t *testing.T) {
	for name, c := range map[string]struct {
		offsets   []int32
		announced bool
		want      byte
	}{
		"close":                       {[]int32{8, 12, 24}, false, 1},
		"far apart":                   {[]int32{0, 8, 4000, 4008}, false, 2},
		"to twice their size at most": {[]int32{0, 24, 48}, false, 2},
		"one in the gap of others":    {[]int32{6, 0, 12}, false, 1},
		"overlapping":                 {[]int32{2, 0}, false, 2},
		"beyond the memory":           {[]int32{65528, 65534}, false, 1},
		"at the last address":         {[]int32{-4, 0}, false, 2},
		"with numbers":                {[]int32{0, 4}, true, 2},
	} {
		t.Run(name, func(t *testing.T) {
			original := withData(c.offsets, c.announced)
			gated, err := Rewrite(original, Options{})
			if err != nil {
				t.Fatal(err)
			}
			if got := sectionOf(gated.Binary, sectionData)[0]; got != c.want {
				t.Errorf("%d segments, want %d", got, c.want)
			}
			if !bytes.Equal(firstMemory(t, gated.Binary), firstMemory(t, withData(c.offsets, c.announced))) {
				t.Error("an instance begins with another memory")
			}
			if !bytes.Equal(original, withData(c.offsets, c.announced)) {
				t.Error("the original was written to")
			}
		})
	}
}

// firstMemory is what an instance begins with; nil if it does not.
func firstMemory(t *testing.T, binary []byte) []byte {
	i, err := start(t, wazero.NewRuntimeConfigInterpreter(), binary)
	if err != nil {
		return nil
	}
	all, _ := i.Memory().Read(0, i.Memory().Size())
	return all
}

func sectionOf(module []byte, id byte) []byte {
	for r := (reader{data: module[len(header):]}); r.left() > 0; {
		if this, body := r.byte(), r.bytes(int(r.u32())); this == id {
			return body
		}
	}
	return nil
}
