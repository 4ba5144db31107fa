package main

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

var updateReference = flag.Bool("update", false, "TestCommandReference: rewrite docs/reference/commands.md")

const referenceIntroduction = `# Commands

<!-- Generated from the command definitions: go test ./cmd/cocache-run -run TestCommandReference -update -->

This page lists the commands of ~cocache-run~. ~cocache-run COMMAND --help~ prints the same text.

Commands with ~--address~ use the HTTP listener and the token in ~COCACHE_TOKEN~. Commands with ~--admin~ use the admin listener and the token in
~COCACHE_ADMIN_TOKEN~. A token is never an argument, because other users of the machine can see arguments.
Put ~--~ before a key or a value that starts with a dash.

| Exit code | Meaning |
|---|---|
| 0 | Success. |
| 1 | The command failed, or found nothing. |
| 2 | The command line is invalid. |
| 69 | A service that the command needs cannot be reached. |
| 78 | The configuration is invalid. |
| 128 + n | The signal n ended the command. |
`

func TestCommandReference(t *testing.T) {
	const path = "../../docs/reference/commands.md"
	parser, err := kong.New(new(commands))
	if err != nil {
		t.Fatal(err)
	}
	var index, sections strings.Builder
	byPath := map[string]*kong.Node{}
	for _, command := range parser.Model.Leaves(true) {
		byPath[command.Path()] = command
	}
	for _, group := range helpGroups {
		fmt.Fprintf(&index, "\n| %s | Purpose |\n|---|---|\n", group.title)
		for _, c := range group.commands {
			if byPath[c.path] == nil {
				t.Fatalf("helpGroups has %q, which is not a command", c.path)
			}
			fmt.Fprintf(&index, "| [`%s`](#%s) | %s |\n", c.path, strings.ReplaceAll(c.path, " ", "-"), markdownText(c.summary))
			sections.WriteString(commandSection(byPath[c.path]))
		}
	}
	want := strings.ReplaceAll(referenceIntroduction, "~", "`") + index.String() + sections.String()
	if *updateReference {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s is out of date (%v); run: go test ./cmd/cocache-run -run TestCommandReference -update", path, err)
	}
}

func commandSection(command *kong.Node) string {
	text := fmt.Sprintf("\n## %s\n\n%s\n\n```console\n$ cocache-run %s\n```\n\n| Argument or flag | Meaning |\n|---|---|\n",
		command.Path(), markdownText(strings.TrimSpace(command.Help+" "+command.Detail)), command.Summary())
	row := func(syntax, help string) {
		text += fmt.Sprintf("| `%s` | %s |\n", strings.ReplaceAll(syntax, "|", `\|`), markdownText(help))
	}
	for _, argument := range command.Positional {
		row(argument.Summary(), argument.Help)
	}
	for _, f := range command.Flags {
		if f.Hidden {
			continue
		}
		help := f.Help
		if f.Tag.Negatable != "" {
			help += " Turn it off with --no-" + f.Name + "."
		}
		for _, variable := range f.Envs {
			help += " Environment variable: " + variable + "."
		}
		row(f.String(), help)
	}
	return text + "\nExamples:\n\n```console\n$ " + strings.Join(helpOf(command).examples, "\n$ ") + "\n```\n"
}

var markdownText = strings.NewReplacer("|", `\|`, "<", `\<`, "*", `\*`, "[", `\[`, "\n", " ").Replace
