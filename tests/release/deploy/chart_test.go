package deploy_test

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	chart  = examples + "chart"
	guide  = "../../../docs/guides/production.md"
	readme = examples + "README.md"
)

func helmProgram(t *testing.T) string {
	t.Helper()
	// Reading the chart makes go test discard a cached result when the chart changes.
	if err := fs.WalkDir(os.DirFS(chart), ".", func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
		t.Fatal(err)
	}
	return prereq.Program(t, "helm", "install Helm (conda-forge: kubernetes-helm)")
}

func render(t *testing.T, flags ...string) string {
	t.Helper()
	return servicetest.Shell{}.Run(t, helmProgram(t), append([]string{"template", "cocache", chart}, flags...)...)
}

// guideFile returns the YAML block that has the name in its first line. The block is in the production
// guide, or in the README that continues it.
func guideFile(t *testing.T, name string) string {
	t.Helper()
	pages := servicetest.ReadFile(t, guide) + servicetest.ReadFile(t, readme)
	block := regexp.MustCompile("(?s)```yaml\n# " + name + "\n(.*?)```").FindStringSubmatch(pages)
	if block == nil {
		t.Fatalf("the guide has no %s", name)
	}
	return block[1]
}

// valueFiles returns the files of values that the chart is tested with, by name.
func valueFiles(t *testing.T) map[string]string {
	return map[string]string{
		"default":  chart + "/values.yaml",
		"smallest": "testdata/smallest-values.yaml",
		"fullest":  "testdata/fullest-values.yaml",
		"guide":    servicetest.WriteFile(t, t.TempDir(), "values.yaml", guideFile(t, "values.yaml")),
	}
}

func TestChartRendersValidConfigurations(t *testing.T) {
	t.Parallel()
	helm, binary := helmProgram(t), servicetest.Build(t)
	want := map[string]map[string]int{
		"default": {
			"kind: Service\n": 5, "kind: PodDisruptionBudget": 1, "kind: PersistentVolumeClaim": 1, "kind: PodMonitor": 0,
			"tenant-api: true": 1, "terminationGracePeriodSeconds: 45": 1, "topologyKey:": 1, "cert-file:": 0, "disk:": 0,
		},
		"smallest": {"kind: Service\n": 3, "kind: PodDisruptionBudget": 0, "kind: PersistentVolumeClaim": 0, "tenant-api: false": 1, "topologyKey:": 0, "max-bytes: 256MiB": 1},
		"fullest":  {"kind: PersistentVolumeClaim": 2, "max-bytes: 500GiB": 1, "/var/cache/cocache": 2, "kind: PodMonitor": 1, "scheme: https": 1, "scheme: HTTPS": 2, "cert-file:": 4, "client-ca-file:": 1, "terminationGracePeriodSeconds: 90": 1},
		"guide":    {"type: LoadBalancer": 2, "externalTrafficPolicy: Local": 2, "cert-file:": 2, "{tenant}.localhost": 0, "max-bytes: 32MiB": 2},
	}
	for name, values := range valueFiles(t) {
		t.Run(name, func(t *testing.T) {
			servicetest.ReadFile(t, values) // as in helmProgram
			servicetest.Shell{}.Run(t, helm, "lint", "--strict", chart, "-f", values)
			manifests := render(t, "-f", values)
			wantCounts(t, manifests, want[name])

			objects := decode[object](t, manifests)
			p := newPod(t, objects)
			for _, port := range find(t, objects, "StatefulSet", "cocache").Spec.Template.Spec.Containers[0].Ports {
				if service := find(t, objects, "Service", "cocache-"+port.Name); service.Spec.Ports[0].TargetPort != port.Name {
					t.Errorf("the Service of %s has the ports %v", port.Name, service.Spec.Ports)
				}
				p.Env = append(p.Env, fmt.Sprintf("%s=127.0.0.1:%d", strings.ToUpper(port.Name), redistest.FreePort(t)))
			}
			p.Run(t, binary, "validate", "--offline", p.config())
		})
	}
}

func TestChartRefusesBadValues(t *testing.T) {
	t.Parallel()
	for values, named := range map[string]string{
		"replicaCount=3":                                      "replicaCount",
		"resources.limits.cpu=null":                           "cpu",
		"listeners.admin.enabled=false":                       "enabled",
		"config.deploy.dir=/elsewhere":                        "dir",
		"config.shutdown.timeout=5m":                          "shutdown.timeoutSeconds",
		"config.listen.http.address=unix:/elsewhere":          "listeners.http.service.port",
		"resources.limits.memory=2GB":                         "memory",
		"resources.requests.memory=512m":                      "memory",
		"resources.limits.cpu=2cores":                         "cpu",
		"persistence.size=2GB":                                "size",
		"redis.address=valkey":                                "address",
		"podLabels.app\\.kubernetes\\.io/name=other":          "podLabels cannot set",
		"serviceAccount.annotations.role=cache":               "serviceAccount.create",
		"sidecars[0].name=proxy":                              "image",
		"podMonitor.job=other":                                "job",
		"configText=shutdown: {}":                             "section shutdown",
		"configText=routes: [],config.routes[0].path=/":       "section routes",
		"configText=routes: [":                                "configText must be YAML",
		"configText=---\nroutes: []":                          "configText must be YAML",
		"configText=  routes: []":                             "configText must be YAML",
		"podMonitor.enabled=true,listeners.admin.tlsSecret=a": "podMonitor.tlsConfig.serverName",
	} {
		out, err := exec.Command(helmProgram(t), "template", "cocache", chart, "--set", values).CombinedOutput()
		if err == nil || !strings.Contains(string(out), named) {
			t.Errorf("--set %s: %v, want an error that names %s:\n%s", values, err, named, out)
		}
	}
}

func TestNullRemovesAKeyOfTheConfiguration(t *testing.T) {
	t.Parallel()
	values := servicetest.WriteFile(t, t.TempDir(), "values.yaml", "config: { tenants: { plans: { basic: null, pro: {} } } }")
	wantCounts(t, render(t, "-f", values), map[string]int{"basic:": 0, "pro: {}": 1})
}

func TestChangedConfigurationReplacesPods(t *testing.T) {
	t.Parallel()
	only := []string{"--show-only", "templates/statefulset.yaml"}
	if render(t, only...) == render(t, slices.Concat(only, []string{"--set", "config.tenants.idle-timeout=1m"})...) {
		t.Error("the StatefulSet is the same")
	}
}
