package abi

// Function is a function that a guest may import from HostModule.
type Function struct {
	Name string
	// Doc says to authors what it does or answers.
	Doc    string
	Params []Param
	Result Result
}

// Param is a parameter that means something to an author. For Wasm it is one
// i32, or two when it is memory.
type Param struct {
	Name string
	Kind ParamKind
}

// ParamKind says what a parameter is.
type ParamKind uint8

const (
	// Number is an i32 without a sign.
	Number ParamKind = iota
	// Handle is an i32 that fetch, fetch_with, get or query returned. It is also a nonblocking WASI
	// descriptor without data. Once info and read would not wait, poll_oneoff reports it as readable,
	// and fd_read reports its end instead of EAGAIN.
	Handle
	// Bytes are memory that the host reads: a pointer and a size.
	Bytes
	// Room is memory that the host fills: a pointer and a size. When the
	// answer is more than the size, nothing was written or consumed.
	Room
)

// Result is what a function answers.
type Result uint8

const (
	// Nothing: the function has no result.
	Nothing Result = iota
	// Length is an i32: a length or a handle, or one of the Err numbers.
	Length
	// Long is an i64.
	Long
)

// Functions is every function of HostModule. New functions get new names.
func Functions() []Function {
	name, room, handle := Param{"name", Bytes}, Param{"buf", Room}, Param{"handle", Handle}
	return []Function{
		{"log", "Writes one line to the namespace's log at the given level.", []Param{{"level", Number}, {"line", Bytes}}, Nothing},
		{"setting", "Returns a value from loader.settings.", []Param{name, room}, Length},
		{"secret", "A secret that the configuration exposes to the loader.", []Param{name, room}, Length},
		{"request_header", "Returns a request header that the route lists in loader-headers. The name is not case-sensitive.", []Param{name, room}, Length},
		{"now_ms", "The time, in milliseconds since 1970.", nil, Long},
		{"random", "Fills all of buf with random bytes and returns 0.", []Param{room}, Length},
		{"traceparent", "Returns the load's W3C traceparent header.", []Param{room}, Length},
		{"fetch", "Starts the HTTP request `METHOD URL\\n`, lines of `name: value\\n`, `\\n`, body, and returns a handle without waiting.", []Param{{"request", Bytes}}, Length},
		{"fetch_with", "Like fetch, with lines of `name: value\\n` as options: timeout-ms (0 for none), " +
			"redirect (follow, manual or error), and a via for each earlier URL if the module follows a redirect itself. " +
			"An unknown option is refused.", []Param{{"request", Bytes}, {"options", Bytes}}, Length},
		{"get", "Reads a key of another namespace and returns a handle.", []Param{{"ns", Bytes}, {"key", Bytes}}, Length},
		{"query", "Runs a SQL query with a sequence of values as parameters, and returns a handle. Reading it gives an array of column names and an array per row, or one error value.",
			[]Param{{"database", Bytes}, {"sql", Bytes}, {"params", Bytes}}, Length},
		{"info", "Waits for a fetch: `STATUS URL\\n`, lines of `name: value\\n`. For a get, the lines are ttl and version.", []Param{handle, room}, Length},
		{"trailers", "Waits for a fetch, and returns its trailers as lines of `name: value\\n`.",
			[]Param{handle, room}, Length},
		{"details", "Waits for a fetch, and returns the lines status-text, proto and uncompressed (true or false) " +
			"as `name: value\\n`. Skip other names.", []Param{handle, room}, Length},
		{"read", "Reads the next bytes of a body or value and returns their count, or 0 at the end.", []Param{handle, room}, Length},
		{"close", "Closes a handle. All handles are closed when the call ends.", []Param{handle}, Length},
	}
}
