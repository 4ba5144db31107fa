package deploy_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// minReady is the tests' minReadySeconds.
const minReady = 2 * time.Second

// testUpgrades runs each scenario in its own namespace, with the real StatefulSet controller.
func testUpgrades(t *testing.T, c cluster) {
	for name, scenario := range map[string]func(*installation){
		"healthy":      upgradeHealthyPods,
		"unready":      upgradeWithAnUnreadyPod,
		"parallel":     upgradeWithThePolicyParallel,
		"broken":       rollBackABrokenPod,
		"redis-down":   upgradeWhileRedisIsDown,
		"from-release": upgradeFromThePolicyParallel,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.Run(t, "kubectl", "create", "namespace", name)
			scenario(&installation{T: t, cluster: c, namespace: name, readySince: map[string]time.Time{}})
		})
	}
}

func upgradeHealthyPods(in *installation) {
	in.install(3)
	in.set("image.tag=new")
	in.await("new", "new", "new")
	// The controller can stall if a set shrinks within minReadySeconds of a pod's readiness:
	// https://github.com/kubernetes/kubernetes/issues/123918
	in.until("all pods are available", func() bool {
		status := in.statefulSet().Status
		return status.UpdatedReplicas == 3 && status.AvailableReplicas == 3
	})
	in.set("replicas=2")
	in.await("new", "new")
	// Kubernetes records the time of readiness in whole seconds.
	if in.shortestOverlap < minReady-time.Second {
		in.Errorf("a pod stopped %v after another became ready", in.shortestOverlap)
	}
}

func upgradeWithAnUnreadyPod(in *installation) {
	in.install(2)
	in.breakFirstPod()
	in.set("image.tag=new")
	in.wantStalled("old unready", "old")

	eviction := servicetest.WriteFile(in, in.TempDir(), "eviction.json",
		`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "cocache-1"}}`)
	out, err := in.try("kubectl", "create", "-f", eviction, "--raw", "/api/v1/namespaces/"+in.namespace+"/pods/cocache-1/eviction")
	if err == nil || !strings.Contains(out, "disruption budget") {
		in.Errorf("eviction of the only ready pod: %v, %s", err, out)
	}

	in.set("replicas=1")
	in.wantStalled("old unready", "old")
	in.set("replicas=2")

	in.failing = nil
	in.await("new", "new")
}

// upgradeWithThePolicyParallel shows that the scenarios can see an outage.
func upgradeWithThePolicyParallel(in *installation) {
	in.install(2, "--set", "podManagementPolicy=Parallel")
	in.breakFirstPod()
	in.set("image.tag=new")
	in.until("no pod is ready", func() bool { return in.outage })
}

func rollBackABrokenPod(in *installation) {
	in.install(2)
	in.failing = func(p podState) bool { return p.tag() == "broken" }
	notes := in.set("image.tag=broken")
	in.wantStalled("old", "broken unready")
	in.helm("rollback", "cocache")
	in.wantStalled("old", "broken unready")
	in.runStep(strings.ReplaceAll(notes, "UNREADY_POD", "cocache-1"), "delete pod")
	in.await("old", "old")
}

// Without Redis, a running instance stays ready, and a new one does not become ready.
func upgradeWhileRedisIsDown(in *installation) {
	in.install(2)
	in.failing = func(p podState) bool { return p.tag() == "new" }
	in.set("image.tag=new")
	in.wantStalled("old", "new unready")
	in.failing = nil
	in.await("new", "new")
}

func upgradeFromThePolicyParallel(in *installation) {
	in.helm("install", "cocache", filepath.Join(released.Last().Source(in), "examples/deploy/chart"),
		"--set", "image.tag=old,minReadySeconds=2,podManagementPolicy=Parallel")
	in.await("old", "old")
	in.breakFirstPod()
	volumes := in.kubectl("get", "pvc", "-o", "jsonpath={..uid}")
	config := in.kubectl("get", "configmap", "cocache", "-o", "yaml")

	// --reuse-values leaves out the defaults of all values that the released chart lacks.
	const values = "image.tag=new,podManagementPolicy=OrderedReady,config.tenants.idle-timeout=1m"
	refusal, err := in.try("helm", "-n", in.namespace, "upgrade", "cocache", chart, "--reuse-values", "--set", values)
	if err == nil || in.kubectl("get", "configmap", "cocache", "-o", "yaml") != config {
		in.Fatalf("want a refusal that changes nothing; got %v:\n%s", err, refusal)
	}
	in.runStep(refusal, "delete statefulset")
	in.set(values)
	in.wantStalled("old unready", "old")
	in.failing = nil
	in.set("minReadySeconds=1")
	in.await("new", "new")

	in.runStep(refusal, "delete statefulset")
	in.helm("rollback", "cocache", "1")
	in.await("old", "old")
	if got := in.kubectl("get", "pvc", "-o", "jsonpath={..uid}"); got != volumes || len(strings.Fields(got)) != 2 {
		in.Errorf("the volume claims are %q, and were %q", got, volumes)
	}
}

// installation is a release of the chart. It stands in for the kubelet: pods become ready only in
// its method sync, so it sees every moment at which none is.
type installation struct {
	*testing.T
	cluster   cluster
	namespace string
	failing   func(podState) bool // selects the pods whose readiness probe fails; nil for none

	pods            []podState
	readySince      map[string]time.Time // by UID
	served          bool                 // a pod has been ready
	outage          bool                 // and later none was
	shortestOverlap time.Duration        // from a pod's readiness to the removal of another
}

type podState struct {
	Metadata struct{ Name, UID, DeletionTimestamp string }
	Spec     struct{ Containers []struct{ Image string } }
	Status   struct {
		Conditions []struct{ Type, Status string }
	}
}

func (p podState) tag() string {
	_, tag, _ := strings.Cut(p.Spec.Containers[0].Image, ":")
	return tag
}

func (p podState) ready() bool {
	return p.Metadata.DeletionTimestamp == "" &&
		slices.Contains(p.Status.Conditions, struct{ Type, Status string }{"Ready", "True"})
}

// sync observes the pods, and then reports the result of their probes. A new pod's first probe fails.
func (in *installation) sync() {
	path := "/api/v1/namespaces/" + in.namespace + "/pods"
	before := in.pods
	in.pods = servicetest.Decode[struct{ Items []podState }](in, in.cluster.request(in, "GET "+path, "")).Items
	serving := slices.ContainsFunc(in.pods, podState.ready)
	in.outage = in.outage || in.served && !serving
	in.served = in.served || serving
	for _, old := range before {
		if !slices.ContainsFunc(in.pods, func(p podState) bool { return p.Metadata.UID == old.Metadata.UID }) {
			in.recordRemoval(old)
		}
	}

	for _, p := range in.pods {
		started := len(p.Status.Conditions) > 0
		ready := started && (in.failing == nil || !in.failing(p))
		if started && ready == p.ready() {
			continue
		}
		in.readySince[p.Metadata.UID] = time.Now()
		in.cluster.request(in, "PATCH "+path+"/"+p.Metadata.Name+"/status", fmt.Sprintf(
			`{"metadata": {"uid": %q}, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": %q, "lastTransitionTime": %q}]}}`,
			p.Metadata.UID, map[bool]string{true: "True", false: "False"}[ready], time.Now().Format(time.RFC3339)))
	}
}

// recordRemoval notes for how long the pods with another image had been ready when a pod was removed.
func (in *installation) recordRemoval(removed podState) {
	for _, p := range in.pods {
		if !p.ready() || p.tag() == removed.tag() {
			continue
		}
		if age := time.Since(in.readySince[p.Metadata.UID]); in.shortestOverlap == 0 || age < in.shortestOverlap {
			in.shortestOverlap = age
		}
	}
}

// states returns the image tag of each pod, with "unready" added where that applies.
func (in *installation) states() (states []string) {
	for _, p := range in.pods {
		state := p.tag()
		if !p.ready() {
			state += " unready"
		}
		states = append(states, state)
	}
	return states
}

func (in *installation) until(what string, holds func() bool) {
	in.Helper()
	servicetest.Eventually(in, what, func() bool {
		time.Sleep(50 * time.Millisecond)
		in.sync()
		return holds()
	})
}

// await fails if no pod is ready at some time before the pods have the given states.
func (in *installation) await(states ...string) {
	in.Helper()
	in.until(fmt.Sprintf("the pods are %q", states), func() bool {
		if in.outage {
			in.Fatalf("no pod is ready: %q", in.states())
		}
		return slices.Equal(in.states(), states)
	})
}

type setState struct {
	Metadata struct{ Generation int }
	Status   struct{ ObservedGeneration, UpdatedReplicas, AvailableReplicas int }
}

func (in *installation) statefulSet() setState {
	path := "/apis/apps/v1/namespaces/" + in.namespace + "/statefulsets/cocache"
	return servicetest.Decode[setState](in, in.cluster.request(in, "GET "+path, ""))
}

// wantStalled checks that the controller has seen the last change, and leaves the pods in the given states.
func (in *installation) wantStalled(states ...string) {
	in.Helper()
	in.until("the controller has seen the change", func() bool {
		set := in.statefulSet()
		return set.Metadata.Generation == set.Status.ObservedGeneration
	})
	in.await(states...)
	end := time.Now().Add(minReady)
	in.until("the pods have had time to change", func() bool {
		if !slices.Equal(in.states(), states) {
			in.Fatalf("the pods are %q, want %q", in.states(), states)
		}
		return time.Now().After(end)
	})
}

func (in *installation) breakFirstPod() {
	in.Helper()
	uid := in.pods[0].Metadata.UID
	in.failing = func(p podState) bool { return p.Metadata.UID == uid }
	in.await("old unready", "old")
}

// install waits until the pods are ready with the image tag "old".
func (in *installation) install(replicas int, flags ...string) {
	in.Helper()
	values := fmt.Sprintf("image.tag=old,minReadySeconds=%.0f,replicas=%d", minReady.Seconds(), replicas)
	in.helm(append([]string{"install", "cocache", chart, "--set", values}, flags...)...)
	in.await(slices.Repeat([]string{"old"}, replicas)...)
}

// set upgrades to the working tree's chart, and returns what Helm prints.
func (in *installation) set(values string) string {
	in.Helper()
	return in.helm("upgrade", "cocache", chart, "--reuse-values", "--set", values)
}

// runStep runs the kubectl command that the chart has printed in output.
func (in *installation) runStep(output, verb string) {
	in.Helper()
	step := regexp.MustCompile(`kubectl (-n \S+ ` + verb + ` .*)`).FindStringSubmatch(output)
	if step == nil {
		in.Fatalf("the output has no command to %s:\n%s", verb, output)
	}
	in.cluster.Run(in, "kubectl", strings.Fields(step[1])...)
}

func (in *installation) helm(args ...string) string {
	in.Helper()
	return in.cluster.Run(in, "helm", append(args, "-n", in.namespace)...)
}

func (in *installation) kubectl(args ...string) string {
	in.Helper()
	return in.cluster.Run(in, "kubectl", append(args, "-n", in.namespace)...)
}

// try returns the output of a command that may fail.
func (in *installation) try(name string, args ...string) (string, error) {
	cmd := exec.CommandContext(in.Context(), name, args...)
	cmd.Env = append(cmd.Environ(), in.cluster.Env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}
