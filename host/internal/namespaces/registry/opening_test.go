package registry

import (
	"errors"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/namespaces/loading"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
)

// storeCode deploys a script to a closed namespace, as a copy from another region does.
func (f tenantFixture) storeCode(storageName, code string) {
	f.Helper()
	d := deploy.Deployment{Version: 1, Engine: config.JS, SHA256: files.Sum([]byte(code)), Bytes: len(code)}
	if err := f.opts.Deployments.StageArtifact(f.Context(), storageName, d.SHA256, []byte(code)); err != nil {
		f.Fatal(err)
	}
	if err := f.opts.Deployments.UpdateCopy(f.Context(), f.View().Config.Deploy, storageName, func(deploy.Copy) (deploy.Copy, bool) {
		return deploy.Copy{History: []deploy.Deployment{d}}, true
	}); err != nil {
		f.Fatal(err)
	}
}

func TestDeployedCodeIsReadAtTheFirstLoad(t *testing.T) {
	withTenants(t, func(f tenantFixture) {
		f.define("shop", tagged(returning("deployable", "'configured'")))
		f.storeCode("shop~id~deployable", "export const load = () => 'deployed'")
		f.want("a load", f.read("shop/deployable", "k"), "deployed")
		idle()
		f.wantOpen("without a use", "")

		f.want("a hit in Redis", f.read("shop/deployable", "k"), "deployed")
		v := f.mustAcquire("shop/deployable")
		err := v.api.Invalidator.InvalidateAll(f.Context(), []string{"k"})[0].Err
		v.Release()
		if code := v.definition.release.Stored.InMemory(); err != nil || code != nil {
			f.Errorf("a hit and an invalidation have read %q; the error is %v", code, err)
		}
		f.want("the next load", f.read("shop/deployable", "k"), "deployed")

		if err := (deployTarget{v.entry}).Activate(f.Context(), v.definition.release); err != nil {
			f.Fatal(err)
		}
		running := v.entry.active().source
		f.define("shop", returning("deployable", "'configured'"))
		if f.entry("shop/deployable").active().source != running {
			f.Error("a change of the policy has restarted the deployed code")
		}
	})
}

func TestACheckReadsDeployedCodeInItsTurn(t *testing.T) {
	withTenants(t, func(f tenantFixture) {
		const name = "shop~id~deployable"
		cfg, lost := f.View().Config, deploy.Deployment{Version: 1, Engine: config.JS, SHA256: files.Sum([]byte("lost")), Bytes: 4}
		if err := f.opts.Deployments.StageArtifact(f.Context(), name, lost.SHA256, []byte("tsol")); err != nil {
			f.Fatal(err)
		}
		if err := f.opts.Deployments.UpdateCopy(f.Context(), cfg.Deploy, name, func(deploy.Copy) (deploy.Copy, bool) {
			return deploy.Copy{History: []deploy.Deployment{lost}}, true
		}); err != nil {
			f.Fatal(err)
		}
		proposed := &catalog.Tenant{ID: "id", Namespaces: f.config(returning("deployable", "key")).Namespaces}
		if err := f.CheckTenant(f.Context(), "shop", proposed, false); err != nil {
			f.Errorf("lost code refuses a definition: %v", err)
		}

		ns, err := f.withLiveCode(f.Context(), cfg, definitionsOf(proposed, "shop")["deployable"])
		if err != nil {
			f.Fatal(err)
		}
		f.redis.Refuse(refusal)
		defer f.redis.Refuse("")
		if err := f.opts.Loaders.CheckAll(f.Context(), []config.Namespace{ns}, cfg.Deploy, false); !errors.Is(err, loading.ErrCodeUnreadable) {
			f.Errorf("after Redis has failed during the wait for a turn: %v", err)
		}
	})
}

func TestOpeningCostsTheSameBesideManyOpenNamespaces(t *testing.T) {
	const few, many = 40, 400
	perOpening := func(n uint64) (allocations, bytes uint64) {
		var before, after runtime.MemStats
		withTenants(t, func(f tenantFixture) {
			namespaces := make([]string, n)
			for i := range namespaces {
				namespaces[i] = returning(fmt.Sprint("deployable", i), "key")
			}
			f.define("shop", namespaces...)
			runtime.ReadMemStats(&before)
			for i := range n {
				f.mustAcquire(fmt.Sprint("shop/deployable", i)).Release()
			}
			synctest.Wait()
			runtime.ReadMemStats(&after)
		})
		return (after.Mallocs - before.Mallocs) / n, (after.TotalAlloc - before.TotalAlloc) / n
	}
	fewAllocations, fewBytes := perOpening(few)
	allocations, bytes := perOpening(many)
	t.Logf("each of %d openings takes %d allocations and %d bytes, and each of %d takes %d and %d", few, fewAllocations, fewBytes, many, allocations, bytes)
	if allocations > fewAllocations*5/4 || bytes > fewBytes*5/4 {
		t.Error("the cost of an opening grows with the number of open namespaces")
	}
}
