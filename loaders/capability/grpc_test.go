package capability

import (
	"net/http"
	"reflect"
	"testing"
)

func TestResponseOfOnlyTrailersKeepsCustomMetadata(t *testing.T) {
	got := trailersOf(&http.Response{Header: http.Header{"Content-Type": {"application/grpc"}, "Grpc-Status": {"8"}, "Retry-After": {"5"}}})
	if want := (http.Header{"Grpc-Status": {"8"}, "Retry-After": {"5"}}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
