package deploy_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// object holds the fields of a Kubernetes object that the tests use.
type object struct {
	Kind     string
	Metadata struct{ Name string }
	Spec     struct {
		Selector    map[string]any
		ServiceName string `yaml:"serviceName"`
		Replicas    int
		NotReadyToo bool `yaml:"publishNotReadyAddresses"`
		Template    struct {
			Metadata struct{ Labels map[string]any }
			Spec     struct {
				ServiceLinks *bool `yaml:"enableServiceLinks"`
				Security     struct {
					Seccomp struct{ Type string } `yaml:"seccompProfile"`
				} `yaml:"securityContext"`
				Containers []struct {
					Env       []struct{ Name, Value string }
					Readiness struct {
						Get struct{ Path string } `yaml:"httpGet"`
					} `yaml:"readinessProbe"`
				}
			}
		}
	}
}

// Three nodes with the environment of the pods and the image create one cluster.
func TestKubernetesRuns_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	f, err := os.Open("../kubernetes.yaml")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	objects := map[string]object{}
	for in := yaml.NewDecoder(f); ; {
		var o object
		err := in.Decode(&o)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		objects[o.Kind+" "+o.Metadata.Name] = o
	}
	set, ok := objects["StatefulSet todod"]
	if _, named := objects["Service "+set.Spec.ServiceName]; !ok || !named {
		t.Fatalf("the StatefulSet or its Service is missing: %v", objects)
	}
	for name, o := range objects {
		if labels, in := o.Spec.Selector["matchLabels"].(map[string]any); in {
			o.Spec.Selector = labels
		}
		if o.Spec.Selector["app"] != set.Spec.Template.Metadata.Labels["app"] {
			t.Errorf("%s selects %v", name, o.Spec.Selector)
		}
	}
	if links := set.Spec.Template.Spec.ServiceLinks; links == nil || *links {
		t.Error("service links are on, so pods get a TODOD_PORT that is no port")
	}
	if set.Spec.Template.Spec.Security.Seccomp.Type != "RuntimeDefault" {
		t.Error("the restricted Pod Security level refuses pods without a seccomp profile")
	}
	image := strings.Fields(lastArgs(readDockerfile(t, "../Dockerfile")[1], "ENV"))
	var pods []*process
	addrs, secret := map[string]string{}, secretFile(t)
	for i := range set.Spec.Replicas {
		id := fmt.Sprintf("todod-%d", i)
		here := containerMap{t: t, data: filepath.Join(t.TempDir(), id), addrs: addrs}
		for _, port := range []string{":5454", ":7454"} {
			addrs["0.0.0.0"+port] = here.addr(id + ".todod-nodes" + port)
		}
		env := here.all(image)
		for _, v := range set.Spec.Template.Spec.Containers[0].Env {
			if v.Name == "TODOD_ID" {
				v.Value = id
			}
			value := strings.NewReplacer("$(TODOD_ID)", id, ".$(NAMESPACE).svc.cluster.local", "", "/secret/secret", secret).Replace(v.Value)
			env = append(env, here.all([]string{v.Name + "=" + value})...)
		}
		pods = append(pods, start(t, env, "", program(t, "todod"), "serve"))
	}
	for i := range set.Spec.Replicas {
		addr := addrs[fmt.Sprintf("todod-%d.todod-nodes:5454", i)]
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		defer cancel()
		if err := localnode.Until(ctx, func() error {
			out, err := exec.Command(program(t, "todod"), "members", "--server", addr).Output()
			if err == nil && strings.Count(string(out), "\ntodod-") != set.Spec.Replicas {
				err = fmt.Errorf("not all nodes are there:\n%s", out)
			}
			return err
		}); err != nil {
			t.Error(err)
		}
	}

	// A pod that reaches nobody is not ready, or an update would go on to stop another. Only the second Service leads to it.
	pods[1].Kill()
	pods[2].Kill()
	last := "http://" + addrs["todod-0.todod-nodes:5454"]
	waitStatus(t, last+"/readyz?for=proxy", http.StatusOK)
	waitStatus(t, last+"/readyz", http.StatusServiceUnavailable)
	waitStatus(t, last+set.Spec.Template.Spec.Containers[0].Readiness.Get.Path, http.StatusServiceUnavailable)
	if objects["Service todod"].Spec.NotReadyToo || !objects["Service todod-stale"].Spec.NotReadyToo {
		t.Error("want pods that are not ready in the Service todod-stale, and not in todod")
	}
}
