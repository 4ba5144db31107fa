package sandbox

// intlScripts run in a confined worker, which cannot read time zone files.
func intlScripts() []hostile {
	return []hostile{
		script("Intl with a time zone", `return new Date(0).toLocaleString("en", {timeZone: "Asia/Tokyo"})`, answered),
		script("Intl with a path as time zone", `return new Date(0).toLocaleString("en", {timeZone: "../zoneinfo/UTC"})`, failed),
		script("Intl formatters without end", `const all = []; for (;;) all.push(new Intl.DateTimeFormat("de"))`, timeout, memoryLimit),
		script("Intl with a huge locale", `return (1).toLocaleString("en" + "-x-a".repeat(1e5))`, failed),
		script("Intl with a huge exponent", `return new Intl.NumberFormat().format("1e999999999")`, answered),
		script("Intl comparing long strings", `const s = "1a\u0301".repeat(1e6); for (;;) s.localeCompare(s, "en", {numeric: true})`, timeout, memoryLimit),
	}
}
