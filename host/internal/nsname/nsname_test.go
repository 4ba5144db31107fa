package nsname

import "testing"

func TestParse(t *testing.T) {
	for text, want := range map[string]Name{
		"users":         {Local: "users"},
		"shop/users":    {Tenant: "shop", Local: "users"},
		"shop~k3~users": {Tenant: "shop", ID: "k3", Local: "users"},
		"/users":        {Local: "/users"},
		"~k3~users":     {Local: "~k3~users"},
		"shop~users":    {Local: "shop~users"},
		"shop~~users":   {Local: "shop~~users"},
	} {
		if got := Parse(text); got != want {
			t.Errorf("Parse(%q) = %#v, want %#v", text, got, want)
		}
	}
}

// No two texts may name the same namespace in the same form.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"", "users", "shop/users", "shop~k3~users", "/users", "a~b~c/d", "a~b~c~d"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		name := Parse(text)
		again := name.String()
		if name.ID != "" {
			again = name.Storage()
		}
		if again != text {
			t.Errorf("%q was parsed as %#v, which is written as %q", text, name, again)
		}
	})
}
