package deploy_test

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// object has the fields of Kubernetes objects that the tests read.
type object struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		Ports []struct {
			TargetPort string `yaml:"targetPort"`
		}
		Template struct{ Spec podSpec }
	}
}

type podSpec struct {
	Containers []container
	Volumes    []struct {
		Name      string
		ConfigMap struct{ Name string } `yaml:"configMap"`
		Secret    map[string]any
	}
}

type container struct {
	Args    []string
	Env     []struct{ Name, Value string }
	EnvFrom []any `yaml:"envFrom"`
	Ports   []struct {
		Name   string
		Number int `yaml:"containerPort"`
	}
	Mounts []struct {
		Name string
		Path string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
}

func decode[T any](t *testing.T, manifests string) (objects []T) {
	t.Helper()
	for document := range strings.SplitSeq(strings.TrimPrefix(manifests, "---\n"), "\n---\n") {
		var o T
		if err := yaml.Unmarshal([]byte(document), &o); err != nil {
			t.Fatal(err)
		}
		objects = append(objects, o)
	}
	return objects
}

func find(t *testing.T, objects []object, kind, name string) object {
	t.Helper()
	i := slices.IndexFunc(objects, func(o object) bool { return o.Kind == kind && o.Metadata.Name == name })
	if i < 0 {
		t.Fatalf("there is no %s %s", kind, name)
	}
	return objects[i]
}

// pod stands in for a kubelet's work on the chart's pod. Mounts become directories, and ports
// become the loopback addresses that servicetest chooses. Everything else is the chart's own.
type pod struct {
	servicetest.Shell
	args []string // the last is the configuration file
}

func newPod(t *testing.T, objects []object) pod {
	t.Helper()
	spec := find(t, objects, "StatefulSet", "cocache").Spec.Template.Spec
	c, root := spec.Containers[0], t.TempDir()
	var pairs []string
	mounts := map[string]string{}
	for _, mount := range c.Mounts {
		mounts[mount.Name] = filepath.Join(root, mount.Path)
		pairs = append(pairs, mount.Path, mounts[mount.Name])
		if err := os.MkdirAll(mounts[mount.Name], 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, port := range c.Ports {
		pairs = append(pairs, fmt.Sprintf("0.0.0.0:%d", port.Number), "${"+strings.ToUpper(port.Name)+"}")
	}
	local := strings.NewReplacer(pairs...)

	for _, volume := range spec.Volumes {
		var files map[string]string
		switch {
		case volume.ConfigMap.Name != "":
			files = find(t, objects, "ConfigMap", volume.ConfigMap.Name).Data
		case volume.Secret != nil:
			files = tlsSecret(t)
		}
		for name, content := range files {
			content = local.Replace(content)
			if mounts[volume.Name] == "" || strings.Contains(content, "0.0.0.0:") {
				t.Fatalf("the volume %s is not mounted, or a listener has no container port:\n%s", volume.Name, content)
			}
			servicetest.WriteFile(t, mounts[volume.Name], name, content)
		}
	}

	// The home directory is read-only in a pod, so nothing can be kept there.
	p := pod{Shell: servicetest.Shell{Dir: root, Env: []string{"HOME=" + os.DevNull, "XDG_CACHE_HOME="}}}
	if len(c.EnvFrom) > 0 {
		p.Env = append(p.Env, secret...)
	}
	for _, variable := range c.Env {
		p.Env = append(p.Env, variable.Name+"="+local.Replace(variable.Value))
	}
	for _, arg := range c.Args {
		p.args = append(p.args, local.Replace(arg))
	}
	return p
}

func (p pod) config() string { return p.args[len(p.args)-1] }

// start runs the container's command until the instance is ready.
func (p pod) start(t *testing.T, binary string) *servicetest.Process {
	t.Helper()
	script := fmt.Sprintf("exec '%s' '%s'\n", binary, strings.Join(p.args, "' '"))
	return p.Start(t, "sh", servicetest.WriteFile(t, p.Dir, "command.sh", script))
}

// tlsSecret returns the files of a Secret with httptest's certificate, which is valid for loopback.
func tlsSecret(t *testing.T) map[string]string {
	t.Helper()
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{
		"tls.crt": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})),
		"tls.key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
	}
}
