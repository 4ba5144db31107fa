package httpvalue

import (
	"testing"

	"github.com/cocache/cocache/internal/bodystore"
)

const someID = "3f57ec532280a56d-7efbb347abe8368ebf1b73674280909e"

func markerWith(t *testing.T, status int, field string) Response {
	t.Helper()
	value, err := Head(Meta{Kind: Pass, Status: status}, map[string][]string{BodyField: {field}})
	if err != nil {
		t.Fatal(err)
	}
	r, err := Parse(string(value))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// The texts are the stored format, which every later release must open.
func TestDescriptorOfVersion1(t *testing.T) {
	for text, want := range map[string]DiskBody{
		"1 " + someID + " 2147483648 parts": {ID: someID, Length: 2 << 30, IsResumable: true},
		"1 " + someID + " 13 whole":         {ID: someID, Length: 13},
		"1 " + someID + " -1 whole":         {ID: someID, Length: -1},
	} {
		if r := markerWith(t, 200, text); r.Kind != OnDisk || r.DiskBody() != want || want.String() != text {
			t.Errorf("%q gives the kind %d and %+v, which is written as %q", text, r.Kind, r.DiskBody(), want)
		}
	}
}

func TestOtherDescriptorIsAPassMarker(t *testing.T) {
	for _, text := range []string{"2 " + someID + " 13 parts", "1 ../../etc 13 parts", "1 " + someID + " -1 parts", "1 " + someID + " 13",
		"1 " + someID + " 13 parts more", "1 " + someID + " 9223372036854775807 parts", "1 " + someID + " -2 whole"} {
		if r := markerWith(t, 200, text); r.Kind != Pass {
			t.Errorf("%q gives the kind %d", text, r.Kind)
		}
	}
	if r := markerWith(t, 404, "1 "+someID+" 13 parts"); r.Kind != Pass {
		t.Errorf("a 404 gives the kind %d", r.Kind)
	}
}

func FuzzParseDiskBody(f *testing.F) {
	f.Add("1 " + someID + " 13 parts")
	f.Fuzz(func(t *testing.T, text string) {
		b, ok := parseDiskBody(text)
		if again, _ := parseDiskBody(b.String()); ok && (again != b || !bodystore.ValidID(b.ID)) {
			t.Errorf("%q gives %+v, and then %+v", text, b, again)
		}
	})
}
