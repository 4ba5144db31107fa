package purge

import (
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/internal/bodystore"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// restartWithBodies gives the instance one part of a response in each namespace, in the default directory.
func (i *instance) restartWithBodies(namespaces ...string) {
	i.Stop()
	store := bodystore.Open(bodystore.Options{Dir: filepath.Join(i.Dir, "state", "_bodies"), MaxBytes: bodystore.MinBytes})
	for _, name := range namespaces {
		if err := store.Namespace("", name).Parts(bodystore.NewID("/")).Put(0, make([]byte, bodystore.PartBytes), false); err != nil {
			i.t.Fatal(err)
		}
	}
	if err := store.Close(); err != nil {
		i.t.Fatal(err)
	}
	i.Start(i.t)
}

func (i *instance) awaitOnlyBodiesOf(kept, gone string) {
	i.t.Helper()
	servicetest.Eventually(i.t, "the files are gone", func() bool { return len(i.files("_bodies/v1/"+gone)) == 0 })
	if len(i.files("_bodies/v1/"+kept)) == 0 {
		i.t.Errorf("the files of %s are gone too", kept)
	}
}

func purgeOfLargeResponses(t *testing.T, f *fleet) {
	asked, running, stopped := f.start(t, ""), f.start(t, ""), f.start(t, "")
	if created := asked.files("_bodies"); len(created) > 0 {
		t.Errorf("a service without an http loader has created %q", created)
	}
	all := []*instance{asked, running, stopped}
	for _, i := range all {
		i.restartWithBodies("mirror", "kept")
	}
	stopped.Stop()
	if r := asked.purge("mirror"); r["directories"] != 1 {
		t.Errorf("purge mirror: %v", r)
	}
	stopped.Start(t)
	for _, i := range all {
		i.awaitOnlyBodiesOf("kept", "mirror")
	}
	if out := asked.Run(t, "status"); !regexp.MustCompile(`disk of this instance: 1MiB of .* in .*_bodies\n`).MatchString(out) {
		t.Errorf("status printed:\n%s", out)
	}
	if status := asked.As("other").Must(t, "GET /admin/v1/status", ""); strings.Contains(status, `"disk"`) {
		t.Errorf("the token of one namespace sees the disk: %s", status)
	}
}

func largeResponsesOfDeletedTenants(t *testing.T, f *fleet) {
	origin := startStreams(t, nil)
	running, stopped := f.startTwo(t, f.withTenants(origin, everyHost))
	var names []string
	for _, tenant := range []string{"gone", "kept"} {
		created := running.tenant("PUT", tenant, siteOf(tenant, origin, "/"))
		running.wantStatus(created, http.StatusCreated)
		names = append(names, tenant+"~"+servicetest.Decode[struct{ ID string }](t, created.Body).ID+"~site")
	}
	running.restartWithBodies(names...)
	stopped.restartWithBodies(names...)
	stopped.Stop()
	running.wantStatus(running.tenant("DELETE", "gone", ""), http.StatusNoContent)
	stopped.Start(t)
	running.awaitOnlyBodiesOf("kept", "gone")
	stopped.awaitOnlyBodiesOf("kept", "gone")

	const bytes = "1064960" // a part and its folder
	if status := running.Must(t, "GET /admin/v1/status", ""); !strings.Contains(status, `"tenants":{"kept":`+bytes+`}`) {
		t.Errorf("the operator sees %s", status)
	}
	issued := running.Must(t, "POST /admin/v1/tenants/kept/tokens", `{"name": "watcher", "scopes": ["observe"]}`, "Content-Type: application/json")
	token := servicetest.Decode[struct{ Token string }](t, issued).Token
	if status := running.As(token).Must(t, "GET /admin/v1/status", ""); !strings.Contains(status, `"disk":{"bytes":`+bytes+`}`) {
		t.Errorf("the tenant sees %s", status)
	}
}

func largeResponsesEndWithTheEmbeddedStore(t *testing.T, f *fleet) {
	i := f.start(t, "")
	i.restartWithBodies("mirror")
	i.Stop()
	if left := i.files("mirror"); len(left) > 0 {
		t.Errorf("no entry leads to %q any more", left)
	}
}
