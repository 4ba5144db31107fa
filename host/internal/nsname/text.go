package nsname

import "strings"

// maxTenantBytes bounds the search for the start of a tenant's name.
const maxTenantBytes = 64

// Readable replaces the storage names in a text with the names that its reader knows. Those are the
// local names for the namespaces of the tenant reader, and the qualified names for all others.
//
// idOf returns the ID of a tenant, or "". Only a name with that ID is replaced, because a key such as
// user~notification~7 has the same form. The text may be JSON: no name needs escaping.
func Readable(text, reader string, idOf func(tenant string) string) string {
	var out strings.Builder
	copied := 0
	for at := 0; ; {
		before, after, found := strings.Cut(text[at:], storageSeparator)
		if !found {
			break
		}
		id, _, found := strings.Cut(after, storageSeparator)
		at += len(before) + len(storageSeparator)
		if !found || id == "" {
			continue
		}
		// The name need not begin a word: in JSON, it may follow the n of an escaped line break.
		for start := max(0, len(before)-maxTenantBytes); start < len(before); start++ {
			if tenant := before[start:]; idOf(tenant) == id {
				out.WriteString(text[copied : at-len(storageSeparator)-len(tenant)])
				if tenant != reader {
					out.WriteString(tenant + qualifiedSeparator)
				}
				at += len(id) + len(storageSeparator)
				copied = at
				break
			}
		}
	}
	if copied == 0 {
		return text
	}
	return out.String() + text[copied:]
}
