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

func TestReadable(t *testing.T) {
	ids := map[string]string{"shop": "k3", "workshop": "x7"}
	for _, c := range []struct{ text, forOperator, forShop string }{
		{"open loader of shop~k3~users: failed", "open loader of shop/users: failed", "open loader of users: failed"},
		{"shop~k3~a reads workshop~x7~b", "shop/a reads workshop/b", "a reads workshop/b"},
		{`"line\nshop~k3~a"`, `"line\nshop/a"`, `"line\na"`},
		{"a~b~~shop~k3~a~", "a~b~~shop/a~", "a~b~~a~"},
		{"shop~earlier~a, user~notification~7", "shop~earlier~a, user~notification~7", "shop~earlier~a, user~notification~7"},
		{"~ nobody~~ shop~k3", "~ nobody~~ shop~k3", "~ nobody~~ shop~k3"},
	} {
		for reader, want := range map[string]string{"": c.forOperator, "shop": c.forShop} {
			if got := Readable(c.text, reader, func(tenant string) string { return ids[tenant] }); got != want {
				t.Errorf("%q reads %q as %q, want %q", reader, c.text, got, want)
			}
		}
	}
}
