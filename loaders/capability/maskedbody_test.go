package capability

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestSecretIsMaskedWhereverTheBodyIsSplit(t *testing.T) {
	const text, want = "a s3/cret+x b\ns3%2Fcret%2Bx \"s3\\/cret+x\" s3/cret", "a ********* b\n************* \"**********\" s3/cret"
	own := &forwardedHeaders{forms: bodyForms("s3/cret+x")}
	for i := range len(text) {
		from := io.MultiReader(strings.NewReader(text[:i]), strings.NewReader(text[i:]))
		if got, err := io.ReadAll(&maskedBody{own: own, resp: new(http.Response), from: from}); err != nil || string(got) != want {
			t.Errorf("split at %d: %q, %v", i, got, err)
		}
	}
}
