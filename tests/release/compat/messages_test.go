package compat_test

import (
	"net/url"
	"slices"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
)

// testDeploymentMessages checks that a build shows the messages of another, and keeps them when it writes the history.
func testDeploymentMessages(t *testing.T, writerBinary, readerBinary string) {
	server := redistest.Start(t)
	messages := []string{"", `Fix the "größe" of <b> & co`, "3f2a9c1"} // newest first, like a history
	wantMessages := func(i instance) {
		t.Helper()
		type history struct{ Deployments []struct{ Message string } }
		var got []string
		for _, d := range decode[history](t, i.expect(get("deployed/deployments", ""))).Deployments {
			got = append(got, d.Message)
		}
		if !slices.Equal(got, messages) {
			t.Errorf("%s: messages = %q, want %q", i.binary, got, messages)
		}
	}
	writer := startTenants(t, writerBinary, server, t.TempDir())
	for _, message := range slices.Backward(messages) {
		writer.expect(deploy("?message="+url.QueryEscape(message), "code "+url.QueryEscape(message)))
	}

	reader := startTenants(t, readerBinary, server, t.TempDir())
	wantMessages(reader)
	reader.expect(deploy("?message=added", "added"))
	messages = slices.Insert(messages, 0, "added")
	writer.await(get("deployed/deployments", `"message":"added"`))
	wantMessages(writer)
}
