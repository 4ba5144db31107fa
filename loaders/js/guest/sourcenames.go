package guest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"path"
	"path/filepath"
	"strconv"
	"strings"
)

// disabledPrefix marks a module that a package's "browser" field replaces with nothing.
const disabledPrefix = "(disabled):"

// metafile is esbuild's description of a build. Its paths are relative to the entry point's
// directory, with symbolic links resolved.
type metafile struct {
	Inputs map[string]struct {
		Format  string
		Imports []struct{ Path, Original string }
	}
	Outputs map[string]struct {
		EntryPoint string
		Exports    []string
		Inputs     map[string]contribution
	}
}

// contribution is what an output has of one input.
type contribution struct{ BytesInOutput int }

// sourceNames makes a bundle independent of where its sources are stored. esbuild writes their
// real paths into the code and the source map, and those change with symbolic links and with the
// layout of node_modules. The names here follow the import statements instead.
type sourceNames struct {
	root  string            // the entry point's directory
	files map[string]string // by path in the metafile
	dirs  map[string]string // by absolute path
}

func nameSources(meta metafile, root, entry string) sourceNames {
	n := sourceNames{root, map[string]string{}, map[string]string{}}
	var visit func(file, name string)
	visit = func(file, name string) {
		n.add(file, name)
		for _, i := range meta.Inputs[file].Imports {
			_, bundled := meta.Inputs[i.Path]
			switch _, named := n.files[i.Path]; {
			case named || !bundled:
			case !hasNamespace(i.Path):
				visit(i.Path, n.imported(file, i.Original, i.Path))
			}
		}
	}
	visit(entry, path.Base(entry))
	return n
}

// hasNamespace reports whether a path of the bundler is not a file, such as node-builtin:os.
func hasNamespace(file string) bool {
	first, _, _ := strings.Cut(file, "/")
	return strings.Contains(first, ":")
}

// add names a file, and the directories above it as far as their names match.
func (n sourceNames) add(file, name string) {
	n.files[file] = name
	for dir := filepath.Join(n.root, file); filepath.Base(dir) == path.Base(name); {
		dir, name = filepath.Dir(dir), path.Dir(name)
		if _, named := n.dirs[dir]; named {
			return
		}
		n.dirs[dir] = name
	}
}

// imported names the file that an import specifier resolved to.
func (n sourceNames) imported(importer, specifier, file string) string {
	from, fromName := filepath.Dir(filepath.Join(n.root, importer)), path.Dir(n.files[importer])
	target := filepath.Join(n.root, file)
	if strings.HasPrefix(specifier, ".") {
		for _, dir := range []string{specifier, path.Dir(specifier)} {
			if rest, ok := below(filepath.Join(from, dir), target); ok {
				return path.Join(fromName, dir, rest)
			}
		}
		return path.Join(fromName, path.Dir(specifier), path.Base(file))
	}
	pkg, subpath, _ := strings.Cut(specifier, "/")
	if strings.HasPrefix(pkg, "@") {
		name, _, _ := strings.Cut(subpath, "/")
		pkg += "/" + name
	}
	if name, ok := inPackage(pkg, from, target); ok {
		return name
	}
	rest, _ := filepath.Rel(from, target) // an alias of tsconfig.json or package.json; both paths are absolute
	return path.Join(fromName, filepath.ToSlash(rest))
}

// inPackage names a file if it belongs to the package that the modules in dir find under that name.
func inPackage(pkg, dir, file string) (string, bool) {
	for previous := ""; dir != previous; dir, previous = filepath.Dir(dir), dir {
		if rest, ok := below(filepath.Join(dir, "node_modules", pkg), file); ok {
			return path.Join("node_modules", pkg, rest), true
		}
	}
	return "", false
}

// below returns the path of a file relative to dir, if it is inside the directory that dir leads to.
func below(dir, file string) (string, bool) {
	dir, err := filepath.EvalSymlinks(dir)
	rest, inside := strings.CutPrefix(file, dir+string(filepath.Separator))
	return filepath.ToSlash(rest), err == nil && inside
}

// of names any path in a bundle. One that was not imported, such as the original source in a
// package's own source map, is named after the nearest directory that has a name.
func (n sourceNames) of(file string) string {
	if name, ok := n.files[file]; ok {
		return name
	}
	if rest, ok := strings.CutPrefix(file, disabledPrefix); ok {
		return disabledPrefix + n.of(rest)
	}
	if hasNamespace(file) {
		return file
	}
	absolute := filepath.Join(n.root, file)
	for dir := filepath.Dir(absolute); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if name, ok := n.dirs[dir]; ok {
			return path.Join(name, filepath.ToSlash(absolute[len(dir):]))
		}
	}
	return path.Base(file)
}

// inCode renames the two lines in which esbuild states a module's path: a comment, and the name of
// its wrapper function.
func (n sourceNames) inCode(meta metafile, code string) string {
	var pairs []string
	for file := range meta.Inputs {
		if name := n.of(file); name != file {
			pairs = append(pairs, "\n// "+file+"\n", "\n// "+name+"\n")
			for _, prefix := range []string{"({\n  ", "({\n  async "} {
				pairs = append(pairs, prefix+strconv.Quote(file)+"(", prefix+strconv.Quote(name)+"(")
			}
		}
	}
	return strings.NewReplacer(pairs...).Replace("\n" + code)[1:]
}

// inlineMap renames the sources of a source map, and returns it as a comment.
func (n sourceNames) inlineMap(data []byte) (string, error) {
	var m struct {
		Version  int      `json:"version"`
		Sources  []string `json:"sources"`
		Mappings string   `json:"mappings"`
		Names    []string `json:"names"`
	}
	if err := json.Unmarshal(data, &m); err != nil {
		return "", fmt.Errorf("decode the source map: %w", err)
	}
	for i, source := range m.Sources {
		if plain, err := url.PathUnescape(source); err == nil {
			m.Sources[i] = (&url.URL{Path: n.of(plain)}).EscapedPath()
		}
	}
	data, err := json.Marshal(m)
	return sourceMapComment + "data:application/json;base64," + base64.StdEncoding.EncodeToString(data) + "\n", err
}
