package codec

import (
	"encoding/json"
	"runtime"
	"strings"
	"testing"
)

const document = " {\"a\" :\t[1,-0.5e+2 ,10E-3,true,false,null,{},[[ ]],\"\"],\r\n" + `"é !\n":"x\\\"\u00e9\uD83d\/\b\f\r\t","c":{"2":0}} `

func compare(t *testing.T, s string) {
	t.Helper()
	if want := json.Valid([]byte(s)); ValidJSONString(s) != want || ValidJSON([]byte(s)) != want {
		t.Fatalf("%.200q: got %v for the string and %v for its bytes, want %v", s, ValidJSONString(s), ValidJSON([]byte(s)), want)
	}
}

func TestEditedDocuments(t *testing.T) {
	if testing.Short() {
		t.Skip("computes for long in one goroutine")
	}
	for from := range len(document) {
		for to := from; to <= len(document); to++ {
			compare(t, document[from:to])
			compare(t, document[:from]+document[to:])
		}
		for b := range 256 {
			head := document[:from] + string([]byte{byte(b)})
			compare(t, head+document[from:])
			compare(t, head+document[from+1:])
		}
	}
}

func TestAllShortTexts(t *testing.T) {
	if testing.Short() {
		t.Skip("computes for long in one goroutine")
	}
	var extend func(prefix string, tokens int)
	extend = func(prefix string, tokens int) {
		if compare(t, prefix); tokens > 0 {
			for _, token := range []string{"[", "]", "{", "}", ",", ":", `""`, "0", "1", "-", ".", "e"} {
				extend(prefix+token, tokens-1)
			}
		}
	}
	extend("", 5)
}

func TestDepthLimit(t *testing.T) {
	for _, depth := range []int{MaxDepth, MaxDepth + 1} {
		compare(t, strings.Repeat("[", depth)+strings.Repeat("]", depth))
		compare(t, strings.Repeat(`{"a":`, depth)+"1"+strings.Repeat("}", depth))
	}
}

func TestNestingTakesNoStack(t *testing.T) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	ValidJSONString(strings.Repeat("[", MaxDepth))
	runtime.ReadMemStats(&after)
	if after.StackInuse > before.StackInuse+256<<10 {
		t.Errorf("the stacks grew by %d KiB", (after.StackInuse-before.StackInuse)>>10)
	}
}

func FuzzValid(f *testing.F) {
	f.Add(document)
	f.Fuzz(compare)
}

func BenchmarkValid(b *testing.B) {
	const record = `{"id":123456,"name":"User 123456","email":"user123456@example.com","active":true,"tags":["alpha","beta"]}`
	for name, s := range map[string]string{"records": "[" + strings.Repeat(record+",", 9) + record + "]", "text": `"` + strings.Repeat("x", 1022) + `"`} {
		for side, valid := range map[string]func([]byte) bool{"cocache": ValidJSON, "encoding/json": json.Valid} {
			b.Run(name+"/"+side, func(b *testing.B) {
				data := []byte(s)
				for b.Loop() {
					if !valid(data) {
						b.Fatal("the text is rejected")
					}
				}
			})
		}
	}
}
