package script

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// firstImports add an import to a template's loader, and use it. tests/tools pins the npm packages.
var firstImports = map[string]string{
	"js": `sed -i 's|^/\*\* @typedef|import ms from "ms"\n&|; s|ttl: "5m"|ttl: ms(300000)|' loader.js`,
	"ts": `sed -i '1a import ms from "ms"' loader.ts; sed -i 's|ttl: "5m"|ttl: ms(300000)|' loader.ts`,
	"assemblyscript": `sed -i '1a import { u128 as Big } from "as-bignum/assembly";' loader.ts
		sed -i 's|id = text(key)|id = Big.fromString(text(key)).toString()|' loader.ts`,
	"c":          `sed -i "1a #include <ctype.h>" loader.c; sed -i 's|if (text.ptr.i. < .*) return|if (!isdigit(text.ptr[i])) return|' loader.c`,
	"go":         `sed -i 's|^\t"time"|\t"strings"\n&|; s|, api, id)|, strings.TrimSuffix(api, "/"), id)|' main.go`,
	"go-process": `sed -i 's|^\t"time"|\t"strings"\n&|; s|string(key) ==|strings.ToLower(string(key)) ==|' main.go`,
	"rust": `sed -i 's|^serde_json.*|&\nitoa = "1"|' Cargo.toml
		sed -i 's|answered {status}"|answered {}", itoa::Buffer::new().format(status)|' loader.rs`,
}

// templateSource makes the shell find a template's source file.
const templateSource = "$(ls loader.c loader.js loader.rs loader.ts main.go 2>/dev/null)"

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")

// readmeBlocks returns the commands of each block, up to the README's last section.
func (b builder) readmeBlocks(t *testing.T) (blocks [][]string) {
	readme, err := os.ReadFile(filepath.Join(b.dir, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	steps, _, _ := strings.Cut(string(readme), "## The project")
	for _, block := range shellBlock.FindAllStringSubmatch(steps, -1) {
		var commands []string
		for line := range strings.Lines(block[1]) {
			if command, _, _ := strings.Cut(line, "#"); strings.TrimSpace(command) != "" {
				commands = append(commands, strings.TrimSpace(command))
			}
		}
		blocks = append(blocks, commands)
	}
	return blocks
}

// followREADME runs the README's commands as a new tenant, after adding an import.
func (b builder) followREADME(t *testing.T, template string) {
	sums := "$(cksum " + templateSource + ")"
	b.run(t, "set -e; before="+sums+"; "+firstImports[template]+`; test "$before" != "`+sums+`"`)
	blocks := b.readmeBlocks(t)
	if template == "go-process" {
		b.followPluginREADME(t, blocks[0])
		return
	}
	if len(blocks) != 3 {
		t.Fatalf("got the blocks %q, want those to run, to deploy and to deploy again", blocks)
	}
	api := startUserAPI(t)
	env := createTenant(t, api, "plan: basic\nnamespaces: {}\n")
	tenant := servicetest.Shell{Dir: b.dir, Env: append(env, "TENANT=shop", "API_KEY=the-key", "CARGO_NET_OFFLINE=true", "PATH="+binaries+":"+os.Getenv("PATH"))}
	// The README's text asks for the address and the network. The timeout is for a busy machine.
	b.run(t, `sed -i 's|https://api.example.com|`+api+`|; $a\      limits: { timeout: 30s }' tenant.yaml`)
	const network = " --allow-network 127.0.0.0/8"

	for i, want := range []string{"Ada", "Ada", "Lin"} {
		if want == "Lin" {
			b.run(t, "sed -i 's|/users/|/members/|' "+templateSource)
			if blocks[i][0] == "./build.sh" {
				tenant.Run(t, "sh", "-c", "cocache-run deploy 2>&1 | grep '^cocache-run: loader.wasm is older than'")
			}
		}
		var output string
		for _, command := range blocks[i] {
			if args, ok := strings.CutPrefix(command, "cocache-run loader dev "); ok {
				dev := startDevWithoutGrants(t, b.dir, strings.Fields(args+network)...)
				dev.awaitStart()
				output = dev.get("7").Body
				continue
			}
			if strings.HasPrefix(command, "cocache-run loader call ") {
				command += network
			}
			output = tenant.Run(t, "sh", "-c", command)
		}
		if !strings.Contains(output, `"name":"`+want+`"`) {
			t.Fatalf("%q ended with %q, want the name %s", blocks[i], output, want)
		}
	}
}

// followPluginREADME has no tenant, because only an operator can run a plug-in.
func (b builder) followPluginREADME(t *testing.T, commands []string) {
	var dev *devSession
	for _, command := range commands {
		if args, ok := strings.CutPrefix(command, "cocache-run loader dev "); ok {
			dev = startDev(t, b.dir, args)
			dev.awaitStart()
		} else {
			b.run(t, command)
		}
	}
	b.run(t, "sed -i s/world/moon/ main.go && ./build.sh")
	dev.awaitValue("hello", `"moon"`)
}

// startUserAPI serves the user Ada and the member Lin to requests with the right key.
func startUserAPI(t *testing.T) (url string) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer the-key" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		name := map[string]string{"/users/7": "Ada", "/members/7": "Lin"}[r.URL.Path]
		_, _ = fmt.Fprintf(w, `{"id":7,"name":%q,"org":"acme"}`, name)
	}))
	t.Cleanup(api.Close)
	return api.URL
}

// The project names its bundle in config.yaml, which must not hide a change of the source.
func TestProjectOfTheReleasedTemplate(t *testing.T) {
	if testing.Short() {
		t.Skip("reads the git history")
	}
	t.Parallel()
	api := startUserAPI(t)
	definition := fmt.Sprintf("plan: basic\nnamespaces: { users: { tags: true, loader: { deployable: true, settings: { api: %[1]q }, allow: { http: %[1]q } } } }\n", api)
	env := append(createTenant(t, api, definition), "API="+api, "API_KEY=the-key", "PATH="+binaries+":"+os.Getenv("PATH"))
	project := servicetest.Shell{Dir: t.TempDir(), Env: env}
	template, _ := fs.Sub(os.DirFS(released.Last().Source(t)), "host/author/templates/ts") // the path is valid
	if err := os.CopyFS(project.Dir, template); err != nil {
		t.Fatal(err)
	}
	project.Run(t, "sh", "-exc", `sed -i s/PROJECT_NAME/users/ *
		sed -i 's/# networks/networks/; s/file: loader.ts/file: loader.bundle.js/; s/^    loader:/&\n      limits: { timeout: 30s }/' config.yaml
		cocache-run loader test
		cocache-run loader build loader.ts
		sed -i 's|/users/|/members/|' loader.ts
		cocache-run loader call --config config.yaml --namespace users 7 | grep Lin
		echo the-key | cocache-run secret put shop api-key
		cocache-run deploy --try 7 | grep Lin`)
}
