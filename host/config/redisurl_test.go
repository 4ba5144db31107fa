package config

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// loadRedis loads a configuration with this redis section, and with value in ${VALUE}.
func loadRedis(section, value string) (*Config, error) {
	text := "version: 1\nnamespaces: { a: { type: cache } }\nredis:\n  " + strings.ReplaceAll(section, "\n", "\n  ") + "\n"
	return Load("testdata/good/redis.yaml", strings.NewReader(text), func(name string) (string, bool) { return value, name == "VALUE" })
}

func TestRedisURLs(t *testing.T) {
	for addresses, want := range map[string]string{
		"redis://app:pw@host:6380/2":                                    "[host:6380] app:pw db=2 tls=false",
		"rediss://host":                                                 "[host:6379] : db=0 tls=true",
		"'redis://:p%40%2Fw@[::1]/'":                                    "[[::1]:6379] :p@/w db=0",
		"redis://pw@host":                                               "[host:6379] :pw db=0",
		"redis://app:@host\npassword: pw\ndb: 3":                        "[host:6379] app:pw db=3",
		"['redis://:pw@a', 'redis://:pw@b', 'c:1']":                     "[a:6379 b:6379 c:1] :pw",
		"rediss://a\ntls: {ca-file: tls/server.pem}":                    "tls=true ca=true",
		"redis://s:pw@a:26379/1\nmode: sentinel\nsentinel: {master: m}": "[a:26379] : db=1 tls=false ca=false {m s pw}",

		"redis://:pw@a\npassword: other":     "conflicts with redis.password",
		"['redis://x:p@a', 'redis://y:p@b']": "conflicts with redis.username",
		"redis://a/0\ndb: 1":                 "conflicts with redis.db",
		"rediss://a\ntls: {enabled: false}":  "requires TLS",
		"redis://a/1\nmode: cluster":         "only database 0",
		"redis://a/one":                      "must be a database number",
		"redis://a?ssl=true":                 "are not supported",
		"redis://a:0":                        "port from 1 to 65535",
		"redis://":                           "needs a valid host",
		"redis://app:12/34@a":                "percent-encode",
		"https://a":                          "unsupported URL scheme",
	} {
		cfg, err := loadRedis("addresses: "+addresses, "")
		got := fmt.Sprint(err)
		if r := cfg.Redis; err == nil {
			got = fmt.Sprintf("%v %s:%s db=%d tls=%t ca=%t %v", r.Addresses, r.Username, r.Password, r.DB, r.TLS.Enabled, r.TLS.CA != nil, r.Sentinels)
		}
		if !strings.Contains(got, want) {
			t.Errorf("addresses: %s\ngot  %s\nwant %s", addresses, got, want)
		}
	}
}

func TestMessagesNeverShowAPassword(t *testing.T) {
	check := func(section, value string) {
		t.Helper()
		cfg, err := loadRedis(section, value)
		if output := fmt.Sprint(err, cfg.Warnings, cfg.Redis.Addresses); strings.Contains(strings.ToLower(output), "xyzzy") {
			t.Errorf("%q with %q:\n%s", section, value, output)
		}
	}
	for _, separator := range []string{"", " ", "@", ":", "/", "#", "?", "%", ",", `"`, "'", "]", "}", "\\", "ü"} {
		password := "xyzzy" + separator + "xyzzy"
		for _, form := range []string{
			"default:%s@host:6379", ":%s@host", "redis://app:%s@host/x", "redis://%s@host:0", "redis:/app:%s@host", "redis//app:%s@host",
			"valkey://:%s@host", " redis://:%s@host", "host:6380,password=%s,ssl=True", "redis://host?password=%s",
		} {
			address := fmt.Sprintf(form, password)
			for _, value := range []string{"${VALUE}", strconv.Quote(address), "[" + address + "]", "\n  - " + address} {
				check(fmt.Sprintf("addresses: %s\nurl: %[1]s\ndb: %[1]s", value), address)
			}
		}
		check("addresses: ${VALUE}", password)
		check("addresses: ${VALUE}", "default:"+password)
	}
	for _, line := range []string{
		"addresses: xyzzy@host:6379", "addresses: redis://app:xyzzy", "password xyzzy", "password=xyzzy", "password:xyzzy", `password: "xyzzy`,
		"password: *xyzzy", "password: !xyzzy", "password: &xyzzy", "password: @xyzzy", "password: |xyzzy", "password: [xyzzy", "password: {xyzzy}",
		"password: xyzzy: xyzzy", "pass: xyzzy", "auth: xyzzy", "requirepass: xyzzy", "requirepass xyzzy",
		"sentinel: {password:xyzzy}", "sentinel: {password xyzzy}", "sentinel: {password: a,xyzzy}",
	} {
		check(line, "")
		check("db: 1\n"+line+"\nheartbeat: 1s", "")
	}
}
