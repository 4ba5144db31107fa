package deploy_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func renderValues(t *testing.T, values string, flags ...string) string {
	t.Helper()
	return render(t, append(flags, "-f", servicetest.WriteFile(t, t.TempDir(), "values.yaml", values))...)
}

// loadRendered reads the configuration that the chart makes of the values.
func loadRendered(t *testing.T, values string) (*config.Config, error) {
	t.Helper()
	text := find(t, decode[object](t, renderValues(t, values)), "ConfigMap", "cocache").Data["config.yaml"]
	variables := map[string]string{"REDIS_ADDRESS": "redis.invalid:6379", "STATE_DIRECTORY": t.TempDir()}
	for _, variable := range secret {
		name, value, _ := strings.Cut(variable, "=")
		variables[name] = value
	}
	return config.Load("config.yaml", strings.NewReader(text), func(name string) (string, bool) {
		value, ok := variables[name]
		return value, ok
	})
}

func TestWordsThatHelmReadsAsBooleans(t *testing.T) {
	t.Parallel()
	const sections = `
  namespaces:
    a: { storage: off, cross-region: off, loads: { max-backoff: off }, loader: { js: { inline: x }, settings: { v: %s } } }
    b: { type: join, left: a, right: a, on: { pointer: /id } }
    web: { loader: { http: { origin: "https://origin.invalid" } } }
  routes:
    - { host: a.example.com, path: /, namespace: web, ttl: { status: { 5xx: off } }, query: { only: [x, %s, z] } }
`
	for _, values := range []string{
		"config:" + fmt.Sprintf(sections, `"1.10"`, `"y"`),
		"configText: |" + fmt.Sprintf(sections, "1.10", "y"),
	} {
		c, err := loadRendered(t, values)
		if err != nil {
			t.Fatalf("%s\n%v", values, err)
		}
		got := fmt.Sprintf("%v %v %v", c.Routes[0].HTTP.Query.Only, c.Namespaces[0].Loader.Settings["v"], c.Namespaces[1].Join.Pointer)
		if got != "[x y z] 1.10 /id" {
			t.Errorf("%s\ngot %s", values, got)
		}
	}
	if _, err := loadRendered(t, "config:"+fmt.Sprintf(sections, "1", "y")); !strings.Contains(fmt.Sprint(err), "quote the name") {
		t.Errorf("an unquoted y: %v", err)
	}
	if _, err := loadRendered(t, guideFile(t, "text.yaml")); err != nil {
		t.Error(err)
	}
}

func TestPodIdentityAndSidecars(t *testing.T) {
	t.Parallel()
	values := guideFile(t, "identity.yaml")
	wantCounts(t, renderValues(t, values), map[string]int{
		`sidecar.istio.io/inject: "true"`: 1, // not in a selector
		"kind: ServiceAccount":            1,
		"gcp-service-account":             1,
		`serviceAccountName: "cocache"`:   1,
		"ServiceAccountToken: false":      1,
	})
	wantCounts(t, renderValues(t, "serviceAccount: { name: existing, automountToken: true }"), map[string]int{
		"kind: ServiceAccount": 0, `serviceAccountName: "existing"`: 1, "ServiceAccountToken: true": 1,
	})
	wantCounts(t, render(t), map[string]int{"kind: ServiceAccount": 0, "serviceAccountName": 0, "initContainers": 0})

	for version, want := range map[string]string{
		"1.28.9-gke.1": "{[] [{cocache } {sql-proxy }]}",
		"1.29.0-gke.1": "{[{sql-proxy Always}] [{cocache }]}",
	} {
		type containers []struct {
			Name          string
			RestartPolicy string `yaml:"restartPolicy"`
		}
		type spec struct {
			Init       containers `yaml:"initContainers"`
			Containers containers
		}
		set := renderValues(t, values, "--kube-version", version, "--show-only", "templates/statefulset.yaml")
		got := decode[struct {
			Spec struct{ Template struct{ Spec spec } }
		}](t, set)[0].Spec.Template.Spec
		if fmt.Sprint(got) != want {
			t.Errorf("Kubernetes %s gets %v, want %s", version, got, want)
		}
	}
}

func TestEachReleaseHasItsOwnJob(t *testing.T) {
	t.Parallel()
	for flags, job := range map[string]string{
		"-n cocache": "cocache",
		"-n staging": "cocache-staging/cocache",
		"-n staging --set podMonitor.job=cocache-eu": "cocache-eu",
	} {
		manifests := renderValues(t, "podMonitor: { enabled: true }", strings.Fields(flags)...)
		wantCounts(t, manifests, map[string]int{fmt.Sprintf("replacement: %q", job): 1})
	}
}

func testNotesWarnOfRiskyValues(t *testing.T, c cluster) {
	const balanced = "listeners.proxy.service.type=LoadBalancer"
	for values, want := range map[string]map[string]int{
		balanced: {"WARNING": 1, "listeners.proxy.service.externalTrafficPolicy=Local": 1},
		balanced + ",listeners.proxy.service.externalTrafficPolicy=Local": {"WARNING": 0},
		"replicas=1": {"WARNING: with one replica": 1},
	} {
		wantCounts(t, c.Run(t, "helm", "install", "cocache", chart, "--dry-run=client", "--set", values), want)
	}
}
