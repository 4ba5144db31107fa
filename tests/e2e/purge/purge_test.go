package purge

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// everyType has names that start with "billing", like the deployable namespace.
const everyType = `
  billing-store: { type: store, codec: raw, storage: { max-bytes: 1MiB } }
  billing-sets: { type: set-store }
  billing-versions: { type: versioned-store, codec: raw }
  billing-tagged: { codec: raw, tags: true }
`

const plainText = "Content-Type: application/octet-stream"

func (i *instance) purge(namespace string) map[string]int {
	i.t.Helper()
	return servicetest.Decode[map[string]int](i.t, i.Run(i.t, "purge", namespace, "--json"))
}

func purgeAfterRemoval(t *testing.T, f *fleet) {
	const stored = 40
	a := f.start(t, billing("old")+everyType)
	a.deploy()
	for n := range stored {
		a.Must(t, "PUT billing-store/keys/k"+strconv.Itoa(n), "value", plainText)
	}
	a.Must(t, "PUT billing-sets/sets/s/members/m", "")
	a.Must(t, "PUT billing-versions/keys/k", "value", plainText, "Cocache-Version: 7")
	a.Must(t, "PUT billing-tagged/keys/k", "value", plainText, "Cocache-Tags: red")
	a.Must(t, "PUT other/keys/billing", "kept", plainText)
	running := []*instance{a}
	var stopped *instance
	if len(f.Redis.Servers) > 0 {
		running, stopped = append(running, f.start(t, billing("old"))), f.start(t, billing("old"))
		running[1].awaitDiskCopy()
		stopped.awaitDiskCopy()
		stopped.Stop()
	}
	for _, i := range running {
		i.reload("")
	}

	if r := a.purge("billing"); r["entries"] != 1 || r["deployments"] != 1 || r["logs"] != 1 || r["directories"] != 1 {
		t.Errorf("purge billing: %v", r)
	}
	for namespace, want := range map[string]int{"billing-store": stored, "billing-sets": 1, "billing-versions": 1, "billing-tagged": 1} {
		if r := a.purge(namespace); r["entries"] != want || (r["tags"] > 0) != (namespace == "billing-tagged") {
			t.Errorf("purge %s: %v", namespace, r)
		}
	}
	if keys := f.keys(t, "billing"); len(keys) > 1 || a.Must(t, "GET other/keys/billing", "") != "kept" {
		t.Errorf("only the key of the other namespace must remain: %q", keys)
	}
	for _, i := range running {
		servicetest.Eventually(t, "the disk copy is gone", func() bool { return len(i.files("billing")) == 0 })
	}
	if out := a.Run(t, "purge", "billing"); !strings.Contains(out, "nothing is stored") {
		t.Errorf("a second purge printed %q", out)
	}

	a.reload(everyType)
	a.Must(t, "PUT billing-versions/keys/k", "value", plainText, "Cocache-Version: 1")
	if r := a.Do(t, "GET billing-store/keys/k0", ""); r.Status != http.StatusNotFound {
		t.Errorf("the store was inherited: %+v", r)
	}
	if stopped != nil { // it has missed the removal and the purge
		stopped.Start(t)
		stopped.wantNothingInherited("old")
	}
}

func purgeWhileServed(t *testing.T, f *fleet) {
	a, b := f.startTwo(t, f.withNamespaces(billing("old")+everyType))
	a.deploy()
	b.awaitCode("deployed")
	a.Must(t, "PUT billing-store/keys/k", "value", plainText)
	b.Must(t, "GET billing-store/keys/k", "")

	a.purge("billing")
	a.purge("billing-store")
	for _, i := range []*instance{a, b} {
		i.wantNothingInherited("old")
		servicetest.Eventually(t, "the store is empty", func() bool { return i.Do(t, "GET billing-store/keys/k", "").Status == http.StatusNotFound })
	}
	if keys := f.keys(t, "artifact"); len(keys) > 0 {
		t.Errorf("code was restored: %q", keys)
	}
	a.deploy()
	b.awaitCode("deployed")
	b.restart(billing("old"))
	b.wantCode("deployed")
}

func purgeRefusals(t *testing.T, f *fleet) {
	a := f.start(t, everyType)
	a.Must(t, "PUT billing-store/keys/k", "value", plainText)
	servicetest.WriteFile(t, a.Dir, "state/certificates/server.pem", "not ours")
	for _, c := range []struct {
		path, token string
		want        int
	}{
		{"billing-store/purge", "", http.StatusUnauthorized},
		{"billing-store/purge", "other", http.StatusNotFound},
		{"billing-store/inherit", "other", http.StatusNotFound},
		{"billing-store/inherit", "operator", http.StatusConflict},
		{"shop~id~users/purge", "operator", http.StatusBadRequest},
		{"billing%2A/purge", "operator", http.StatusBadRequest},
		{"billing/purge", "operator", http.StatusOK},
		{"certificates/purge", "operator", http.StatusOK},
		{"other/purge", "other", http.StatusOK},
	} {
		if r := a.As(c.token).Do(t, "POST /admin/v1/namespaces/"+c.path, ""); r.Status != c.want {
			t.Errorf("%+v: %d %s", c, r.Status, r.Body)
		}
	}
	if a.Must(t, "GET billing-store/keys/k", "") != "value" || len(a.files("server.pem")) != 1 {
		t.Error("a purge deleted something else")
	}
}
