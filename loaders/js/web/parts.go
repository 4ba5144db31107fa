package web

// part is a group of APIs that is installed in a runtime on first use.
type part struct {
	// name identifies the part. If scripts/<name>.cjs exists, it runs as a
	// CommonJS module, and other scripts load it with require("./<name>.cjs").
	name string
	// globals are the exports that become global variables. Reading one
	// installs the part.
	globals []string
	// natives builds what the script gets from require("native"). For a part
	// without a script, these are the exports.
	natives func(*Realm) members
	// triggers are for parts that patch built-in objects. The part is installed
	// before any loader whose source contains one of these strings.
	triggers []string
}

// members are the properties of an object, converted by goja.Runtime.ToValue.
type members map[string]any

func parts() []part {
	return []part{
		{name: "exception", globals: []string{"DOMException"}},
		{name: "base64", globals: []string{"atob", "btoa"}, natives: base64Natives},

		// URLs and cryptography.

		// Internationalization.

		// Language features that the engine lacks.
	}
}

func base64Natives(r *Realm) members { return members{"atob": r.atob, "btoa": r.btoa} }
