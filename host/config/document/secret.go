package document

import (
	"slices"
	"strings"

	"github.com/hbollon/go-edlib"

	"github.com/cocache/cocache/internal/lazy"
)

var (
	keyPattern = lazy.Regexp(`([\w-]+)["']?\s*:\s*`)
	// reference is a value that names where a secret is and holds none.
	reference = lazy.Regexp(`^["']?\$\{(\w+|file:[^}]*)\}["']?\s*(,|\}|$|#)`)
	// placeholder is {{secret:NAME}} without its opening braces.
	placeholder = lazy.Regexp(`^secret:[\w.-]+\}\}`)
	secretish   = lazy.Regexp(`(?i)secret|pas+w|^(require)?pass$|pwd|token|credential|^value$|^sha256$`)
	// harmless are tokens with fields of their own, and digests: what stands where a
	// digest should may be the token.
	harmless = lazy.Regexp(`^(tokens["']?\s*:\s*\{|sha256["']?\s*:[\s\["',]*(sha256:)?[0-9a-fA-F]+["',\s]*((sha256:)?[0-9a-fA-F]+["',\s]*)*([]}#]|$|[\w-]+["']?\s*:))`)
)

// Secretive reports whether a setting of this name is likely to be a secret.
func Secretive(name string) bool { return settingPattern().MatchString(name) }

var settingPattern = lazy.Regexp(`(?i)secret|pas+w|pwd|credential|(api|access|auth|private)[_.-]?(key|token)|^token$`)

// misplacedPassword matches a password in redis.conf syntax, without a colon, or under auth.
var misplacedPassword = lazy.Regexp(`(?i)((?:^|[{,])\s*(?:(?:password|requirepass)\s+|auth:\s+))[^\s:{#].*`)

// publicKeys returns the keys that sound like secrets, but hold none in the section of a path.
func publicKeys(path string) []string {
	switch {
	case strings.HasPrefix(path, "routes"):
		return []string{"credentials", "credential-headers", "credential-parameters"}
	case strings.HasPrefix(path, "tenants.plans.") && strings.Contains(path, ".limits") && !strings.Contains(path, ".loader"):
		return []string{"tokens", "secrets"}
	}
	return nil
}

// mask hides the value of whatever looks like a secret's key in a line, and
// all that follows it. It works on the text, since a line with a secret may
// be one that YAML cannot read. The values of the public keys are shown.
func mask(line string, public ...string) string {
	line = misplacedPassword().ReplaceAllString(line, "$1(secret)")
	for _, m := range keyPattern().FindAllStringSubmatchIndex(line, -1) {
		key, value := line[m[2]:m[3]], line[m[1]:]
		if slices.Contains(public, key) || !secretish().MatchString(key) && !misspelt(key, "password") {
			continue
		}
		if strings.HasSuffix(line[:m[2]], "{{") && placeholder().MatchString(line[m[2]:]) {
			continue
		}
		if value != "" && !reference().MatchString(value) && !harmless().MatchString(line[m[2]:]) {
			return line[:m[1]] + "(secret)"
		}
	}
	return line
}

// secretLines marks the lines that stand, by their indentation, below the key of
// a secret or of several: what they hold has no key of its own that tells.
func secretLines(lines []string) []bool {
	type key struct {
		indent int
		secret bool
	}
	marked := make([]bool, len(lines))
	var above []key
	for i, line := range lines {
		if strings.TrimSpace(line) == "" {
			continue
		}
		indent := len(line) - len(strings.TrimLeft(line, " \t"))
		for len(above) > 0 && above[len(above)-1].indent >= indent {
			above = above[:len(above)-1]
		}
		marked[i] = len(above) > 0 && above[len(above)-1].secret
		above = append(above, key{indent, marked[i] || holdsSecrets(line)})
	}
	return marked
}

func holdsSecrets(line string) bool {
	for _, m := range keyPattern().FindAllStringSubmatch(line, -1) {
		if misspelt(m[1], "secrets") || misspelt(m[1], "password") || m[1] == "sha256" {
			return true
		}
	}
	return false
}

// misspelt is true for the word itself, too.
func misspelt(text, word string) bool {
	return len(text) >= len(word)-2 && len(text) <= len(word)+2 && edlib.OSADamerauLevenshteinDistance(strings.ToLower(text), word) <= 2
}
