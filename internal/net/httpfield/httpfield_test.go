package httpfield

import (
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func lines(text string) []string { return strings.Split(text, "\n") }

func TestDirectives(t *testing.T) {
	for field, want := range map[string]string{
		"":                              "",
		" , Public ,,\tMAX-AGE=5":       "public= max-age=5 ",
		"no-store\nmax-age =\"5\"":      "no-store= max-age=5 ",
		`a="no-store, \", b", private`:  `a=no-store, \", b private= `,
		`a="open, no-store`:             `a="open no-store= `,
		"a=\"open\nb=\"x, y\", max-age": `a="open b=x, y max-age= `,
		`max-age= 5, s-maxage="`:        `max-age= 5 s-maxage=" `,
	} {
		got := ""
		for name, argument := range Directives(lines(field)) {
			got += name + "=" + argument + " "
		}
		if got != want {
			t.Errorf("%q: %q, want %q", field, got, want)
		}
	}
	for field, want := range map[string]bool{
		"Private": true, "a\nprivate=\"Set-Cookie\"": true, `a="b, private, c"`: false, "not-private": false, "": false,
	} {
		if got := HasDirective("private", lines(field)...); got != want {
			t.Errorf("%q has private: %t", field, got)
		}
	}
}

func TestAcceptEncoding(t *testing.T) {
	for field, want := range map[string]struct{ allowed, named bool }{
		"":                  {},
		"br, identity":      {},
		"br\n GZIP ; q=0.1": {true, true},
		"x-gzip, gzip":      {true, true},
		"x-gzip":            {true, false},
		"*":                 {true, false},
		"*;q=0":             {},
		"*, gzip;q=0.000":   {},
		"gzip;q=high":       {},
		"gzip;q=NaN":        {},
		"gzip;q=0, gzip":    {},
		"gzipped":           {},
	} {
		named, _ := AcceptsCoding(lines(field), "gzip")
		if allowed := AcceptsGzip(lines(field)); allowed != want.allowed || named != want.named {
			t.Errorf("%q: allowed %t, named %t, want %+v", field, allowed, named, want)
		}
	}
}

func TestEntityTags(t *testing.T) {
	for field, want := range map[string]string{
		" ,":                 "",
		"\"a,b\" ,W/\"\"\n*": `{"a,b" false} true; {"" true} true; {* false} false; `,
		`"a\", "b"`:          `{"a\" false} true; {"b" false} true; `,
		`bare, "a""b", "`:    `{bare false} false; {"a""b" false} false; {" false} false; `,
		`w/"a"`:              `{w/"a" false} false; `,
	} {
		got := ""
		for tag := range EntityTags(lines(field)) {
			got += fmt.Sprintf("%v %t; ", tag, tag.Valid())
		}
		if got != want {
			t.Errorf("%q: %s, want %s", field, got, want)
		}
	}
}

func TestNormalOrigin(t *testing.T) {
	for origin, want := range map[string]string{
		"HTTP://A.test:80":   "http://a.test",
		"https://[::1]:443":  "https://[::1]",
		"https://a.test:80":  "https://a.test:80",
		"http://a.test:443":  "http://a.test:443",
		"http://a.test:8080": "http://a.test:8080",
		"app://a.test:80":    "app://a.test:80",
	} {
		if got := NormalOrigin(origin); got != want {
			t.Errorf("%s: %s, want %s", origin, got, want)
		}
	}
}

func TestParsingDoesNotAllocate(t *testing.T) {
	control, codings, tags := lines(`Public, a="b", max-age=60`), lines("br, gzip;q=0.5"), lines(`W/"a", "b"`)
	allocations := testing.AllocsPerRun(10, func() {
		valid := 0
		for tag := range EntityTags(tags) {
			if tag.Valid() {
				valid++
			}
		}
		if valid != 2 || HasDirective("no-transform", control[0]) || !AcceptsGzip(codings) {
			t.Error("wrong result")
		}
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}

// FuzzFields compares the parsers with slower definitions of the same syntax.
func FuzzFields(f *testing.F) {
	for _, seed := range []string{"max-age=60", `a="no-store, \"", s-maxage="5"`, `open="a,b`, `W/"a,b" , "c\",""`, "gzip;q=0.5, *",
		"99999999999999999999", "007", "HTTPS://a.test:443"} {
		f.Add(seed)
	}
	tagList := regexp.MustCompile(`^[ \t\r\n,]*((W/)?"[^"]*"[ \t\r\n]*(,[ \t\r\n,]*|$))*$`)
	f.Fuzz(func(t *testing.T, line string) {
		field := []string{line}
		members := slices.Collect(Members(field))
		if again := slices.Collect(Members([]string{strings.Join(members, ", ")})); !strings.Contains(line, `\`) && !slices.Equal(again, members) {
			t.Errorf("the members %q become %q when they are joined", members, again)
		}
		var plain []string
		for member := range strings.SplitSeq(line, ",") {
			if member = strings.Trim(member, " \t\r\n"); member != "" {
				plain = append(plain, member)
			}
		}
		if !strings.Contains(line, `"`) && !slices.Equal(members, plain) {
			t.Errorf("members %q, want %q", members, plain)
		}

		if !HasDirective("no-store", line+", No-Store") {
			t.Error("the line hides a directive that follows it")
		}
		if AcceptsGzip([]string{"gzip;q=0", line}) || !AcceptsGzip([]string{"gzip", line}) {
			t.Error("the line overrides an earlier weight")
		}

		malformed := slices.ContainsFunc(slices.Collect(EntityTags(field)), func(tag EntityTag) bool { return !tag.Valid() })
		if malformed == tagList.MatchString(line) {
			t.Errorf("has a malformed entity tag: %t", malformed)
		}

		var want time.Duration
		digits := line != "" && strings.Trim(line, "0123456789") == ""
		if digits {
			want = MaxSeconds * time.Second
			if n, _ := new(big.Int).SetString(line, 10); n.Cmp(big.NewInt(MaxSeconds)) < 0 {
				want = time.Duration(n.Int64()) * time.Second
			}
		}
		if got, ok := Seconds(line); got != want || ok != digits {
			t.Errorf("seconds %v, %t, want %v", got, ok, want)
		}

		if origin := NormalOrigin("HTTPS://" + line + ":443"); origin != "https://"+strings.ToLower(line) {
			t.Errorf("origin %q", origin)
		}
	})
}
