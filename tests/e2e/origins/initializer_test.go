package origins_test

import "encoding/binary"

// Instructions of the modules below.
const (
	callFetch, callInfo, callQuery = "\x10\x00", "\x10\x01", "\x10\x02"
	drop, trap                     = "\x1a", "\x00"
)

// constant pushes an i32 from 0 to 8191.
func constant(n int) string { return string([]byte{0x41, byte(n) | 0x80, byte(n >> 7)}) }

// fetchingModule returns a module whose initializer traps unless an origin answers with 2xx.
func fetchingModule(origin string) string {
	const buffer, size = 1024, 1024
	const loadByte, ifDifferent, end = "\x2d\x00\x00", "\x47\x04\x40", "\x0b"
	request := "GET " + origin + "/\n\n"
	return initializingModule(request, constant(0)+constant(len(request))+callFetch+
		constant(buffer)+constant(size)+callInfo+drop+
		constant(buffer)+loadByte+constant('2')+ifDifferent+trap+end)
}

// queryingModule returns a module whose initializer queries the database main, and then traps.
func queryingModule() string {
	const database, sql = "main", "select 1"
	return initializingModule(database+sql, constant(0)+constant(len(database))+constant(len(database))+constant(len(sql))+
		constant(0)+constant(0)+callQuery+trap)
}

// initializingModule returns a module with data at address 0, and the body of _initialize. Its loads trap.
func initializingModule(data, initializer string) string {
	sized := func(s string) string { return string(binary.AppendUvarint(nil, uint64(len(s)))) + s }
	body := func(instructions string) string { return sized("\x00" + instructions + "\x0b") }
	signature := func(params, results string) string { return "\x60" + sized(params) + sized(results) }
	imported := func(name, typeIndex string) string { return sized("cocache") + sized(name) + "\x00" + typeIndex }
	const i32, i64 = "\x7f", "\x7e"
	types := "\x06" + signature(i32+i32, i32) + signature(i32+i32+i32, i32) + signature(i32+i32+i32+i32+i32+i32, i32) +
		signature("", "") + signature(i32, i32) + signature(i32+i32, i64)
	imports := "\x03" + imported("fetch", "\x00") + imported("info", "\x01") + imported("query", "\x02")
	exports := "\x05" + sized("memory") + "\x02\x00" + sized("_initialize") + "\x00\x03" +
		sized("cocache_abi_v1") + "\x00\x04" + sized("cocache_alloc") + "\x00\x05" + sized("cocache_load") + "\x00\x06"
	code := "\x04" + body(initializer) + body("") + body(constant(4096)) + body(trap)
	return "\x00asm\x01\x00\x00\x00" + "\x01" + sized(types) + "\x02" + sized(imports) +
		"\x03" + sized("\x04\x03\x03\x04\x05") + // functions
		"\x05" + sized("\x01\x00\x01") + // memory
		"\x07" + sized(exports) + "\x0a" + sized(code) +
		"\x0b" + sized("\x01\x00\x41\x00\x0b"+sized(data))
}
