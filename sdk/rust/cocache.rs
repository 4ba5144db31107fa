//! cocache SDK 0.9.0: a Wasm loader in one Rust function, ABI version 1.
//!
//! Depend on the crate, or copy this file beside your source and say `mod cocache;`.
//! Then give your function to `cocache::handle!`.
//!
//! A load may keep what it likes in statics: they live as long as the instance, of
//! which there may be several. No two calls of one instance overlap.
#![allow(dead_code, unused_macros, unused_imports)]
#![allow(unknown_lints, unexpected_cfgs)] // a project with a copy need not declare the features

use std::cell::RefCell;
use std::fmt::{self, Display, Formatter};
use std::time::Duration;

/// The result of a load. `?` converts to an `Error` whatever it converts to a `Box<dyn Error>`:
/// any `std::error::Error`, an `anyhow::Error`, a `String` or a `&str`. With the feature
/// `display-errors`, it converts whatever has `Display`, such as a `Box<dyn Error + Send + Sync>`.
pub type Result = std::result::Result<Answer, Error>;

/// Information about the current load.
#[derive(Clone, Copy)]
pub struct Context {
    /// True for a refresh that no reader waits for.
    pub background: bool,
    /// When the host ends the call, in milliseconds since 1970, as `now` counts.
    pub deadline: u64,
    /// The version of the value that is being replaced; 0 when it is not known,
    /// and in a batch.
    pub previous_version: u64,
}

/// A successful result. Create one with `value`, `respond` or `absent`.
pub struct Answer {
    status: u32,
    ttl_ms: u32,
    version: u64,
    body: Vec<u8>,
    content_type: String,
    /// Encoded as TLVs.
    tags: Vec<u8>,
}

/// The key's value, encoded as the namespace's codec says.
pub fn value(body: impl Into<Vec<u8>>) -> Answer {
    let body = body.into();
    Answer { status: STATUS_VALUE, ttl_ms: TTL_DEFAULT, version: 0, body, content_type: String::new(), tags: Vec::new() }
}

/// An HTTP status, headers and a body, whatever the namespace's codec is.
pub fn respond(status: u16, headers: &[(&str, &str)], body: impl AsRef<[u8]>) -> Answer {
    let mut message = format!("{status}\n");
    for (name, value) in headers {
        // The host refuses a carriage return, so a line feed cannot start another header.
        message += &format!("{name}: {value}").replace('\n', "\r");
        message.push('\n');
    }
    message.push('\n');
    Answer { status: STATUS_RESPONSE, ..value([message.as_bytes(), body.as_ref()].concat()) }
}

/// The key does not exist.
pub fn absent() -> Answer {
    Answer { status: STATUS_ABSENT, ..value("") }
}

impl Answer {
    /// Sets how long the result may be cached. The host refuses less than a millisecond.
    pub fn ttl(self, ttl: Duration) -> Answer {
        Answer { ttl_ms: milliseconds(ttl), ..self }
    }

    /// Caches the result with no expiry.
    pub fn forever(self) -> Answer {
        Answer { ttl_ms: TTL_FOREVER, ..self }
    }

    /// Gives the answer a version, which orders the values of one key.
    pub fn version(self, version: u64) -> Answer {
        Answer { version, ..self }
    }

    /// Gives a raw value a content type.
    pub fn content_type(self, content_type: &str) -> Answer {
        Answer { content_type: content_type.to_string(), ..self }
    }

    /// Adds tags by which the result can be invalidated.
    pub fn tags<T: AsRef<[u8]>>(mut self, tags: impl IntoIterator<Item = T>) -> Answer {
        for tag in tags {
            let tag = tag.as_ref();
            self.tags.extend([&TLV_TAG.to_le_bytes(), &(tag.len() as u32).to_le_bytes(), tag].concat());
        }
        self
    }

    /// Returns the value to waiting readers without caching it.
    pub fn no_store(self) -> Answer {
        let status = match self.status {
            STATUS_VALUE => STATUS_NO_STORE,
            STATUS_RESPONSE => STATUS_RESPONSE_NO_STORE,
            other => other,
        };
        Answer { status, ..self }
    }
}

/// A failed load. Create one with `error` or `retry`.
#[derive(Debug)]
pub struct Error {
    status: u32,
    after_ms: u32,
    message: String,
    code: String,
}

/// The load failed. The code is a short identifier for clients and may be empty.
pub fn error(code: &str, message: impl Into<String>) -> Error {
    Error { status: STATUS_ERROR, after_ms: TTL_DEFAULT, message: message.into(), code: code.to_string() }
}

/// Reports a temporary failure. `after` is the minimum delay before a retry,
/// zero when that is not known.
pub fn retry(message: impl Into<String>, after: Duration) -> Error {
    let after_ms = if after.is_zero() { TTL_DEFAULT } else { milliseconds(after) };
    Error { status: STATUS_RETRY, after_ms, ..error("", message) }
}

impl Error {
    /// The error's code, which is the SQLSTATE if a query failed.
    pub fn code(&self) -> &str {
        &self.code
    }
}

// Rust's coherence rules allow only one of these conversions. The first takes every kind of box, but cannot see sources.
#[cfg(feature = "display-errors")]
impl<E: Display> From<E> for Error {
    fn from(e: E) -> Error {
        error("", format!("{e:#}")) // anyhow then adds its causes
    }
}

#[cfg(not(feature = "display-errors"))]
impl<'a, E: Into<Box<dyn std::error::Error + 'a>>> From<E> for Error {
    fn from(e: E) -> Error {
        let e = e.into();
        let mut message = e.to_string();
        for cause in std::iter::successors(e.source(), |cause| cause.source()) {
            let cause = cause.to_string();
            // Some errors already end with the text of their source.
            if !message.ends_with(&cause) {
                message = format!("{message}: {cause}");
            }
        }
        error("", message)
    }
}

/// Cuts at the longest time there is and rounds down.
fn milliseconds(d: Duration) -> u32 {
    d.as_millis().min(TTL_MAX as u128) as u32
}

/// Makes a function the module's loader: `fn(&[u8], &Context) -> Result`. It may also return
/// another error that converts to an `Error`, as in `anyhow::Result<Answer>`.
#[doc(hidden)]
#[macro_export]
macro_rules! __cocache_handle {
    ($load:path) => {
        $crate::cocache::exports! {
            fn cocache_abi_v1() {}
            fn cocache_alloc(size: usize) -> *mut u8 { $crate::cocache::allocate(size) }
            fn cocache_load(frame: *const u8, size: usize) -> u64 { $crate::cocache::answer(frame, size, $load) }
        }
    };
}

/// Makes a function the loader of batches: `fn(&[&[u8]], &Context) -> Vec<Result>`,
/// with one result for each key, in their order. Without it the host loads key by key.
#[doc(hidden)]
#[macro_export]
macro_rules! __cocache_handle_all {
    ($load_all:path) => {
        $crate::cocache::exports! {
            fn cocache_load_all(frame: *const u8, size: usize) -> u64 {
                $crate::cocache::answer_all(frame, size, $load_all)
            }
        }
    };
}

#[doc(inline)]
pub use {__cocache_handle as handle, __cocache_handle_all as handle_all};

/// Takes the first text in edition 2024, where such attributes and blocks have to
/// be called unsafe, and the second one in older editions, whose compilers may not
/// know that. The difference that it sees: `_` is an expression since 2024.
#[doc(hidden)]
#[macro_export]
macro_rules! __cocache_edition {
    ($_2024:expr => { $($new:tt)* } { $($old:tt)* }) => { $($new)* };
    (_ => { $($new:tt)* } { $($old:tt)* }) => { $($old)* };
}

#[doc(hidden)]
#[macro_export]
macro_rules! __cocache_exports {
    ($(fn $name:ident($($param:ident: $type:ty),*) $(-> $result:ty)? $body:block)*) => {
        $($crate::cocache::edition! { _ => {
            #[unsafe(no_mangle)]
            pub extern "C" fn $name($($param: $type),*) $(-> $result)? $body
        } {
            #[no_mangle]
            pub extern "C" fn $name($($param: $type),*) $(-> $result)? $body
        } })*
    };
}

macro_rules! imports {
    ($module:literal $($functions:tt)*) => {
        __cocache_edition! { _ => {
            #[link(wasm_import_module = $module)]
            unsafe extern "C" { $($functions)* }
        } {
            #[link(wasm_import_module = $module)]
            extern "C" { $($functions)* }
        } }
    };
}

#[doc(hidden)]
pub use {__cocache_edition as edition, __cocache_exports as exports};

// Written by `go generate ./sdk/abi` from the package of that name.

// Sizes, in bytes.
pub const REQUEST_HEADER: u32 = 16;
pub const REQUEST_RECORD: u32 = 16;
pub const RESPONSE_RECORD: u32 = 24;
pub const TLV_HEADER: u32 = 8;
pub const MAX_BATCH: u32 = 1048576;

// The kinds: one key, or several in one call.
pub const KIND_LOAD: u32 = 0;
pub const KIND_LOAD_ALL: u32 = 1;

// Flags of a request.
pub const FLAG_BACKGROUND: u32 = 1;

// Result statuses.
pub const STATUS_VALUE: u32 = 0;
pub const STATUS_ABSENT: u32 = 1;
pub const STATUS_RETRY: u32 = 2;
pub const STATUS_ERROR: u32 = 3;
pub const STATUS_NO_STORE: u32 = 4;
pub const STATUS_RESPONSE: u32 = 16;
pub const STATUS_RESPONSE_NO_STORE: u32 = 17;

// Special TTL values. Zero is an error; every other number is milliseconds.
pub const TTL_DEFAULT: u32 = 4294967295;
pub const TTL_FOREVER: u32 = 4294967294;
pub const TTL_MAX: u32 = 4294967293;

// Types of optional type-length-value (TLV) fields. The host skips unknown types.
pub const TLV_CONTENT_TYPE: u32 = 1;
pub const TLV_ERROR_CODE: u32 = 2;
pub const TLV_TAG: u32 = 3;

// Limits on the tags of one result. A result that exceeds them is served but not cached.
pub const MAX_ENTRY_TAGS: u32 = 4096;
pub const MAX_TAG_BYTES: u32 = 256;
pub const MAX_TAGS: u32 = 64;

// Kinds of SQL values. A value is its kind (1 byte), the size of its data (4 bytes) and the data. The data is text, except for null, bytes and arrays, whose data is a sequence of values.
pub const VALUE_NULL: u32 = 0;
pub const VALUE_TEXT: u32 = 1;
pub const VALUE_BYTES: u32 = 2;
pub const VALUE_ARRAY: u32 = 3;
pub const VALUE_BOOL: u32 = 4;
pub const VALUE_INTEGER: u32 = 5;
pub const VALUE_FLOAT: u32 = 6;
pub const VALUE_JSON: u32 = 7;
pub const VALUE_ERROR: u32 = 8;
pub const VALUE_RETRY: u32 = 9;
pub const VALUE_HEADER: u32 = 5;

// Error codes that host functions return.
pub const ERR_NOT_FOUND: i32 = -1;
pub const ERR_DENIED: i32 = -2;
pub const ERR_LIMIT: i32 = -3;
pub const ERR_DEADLINE: i32 = -4;
pub const ERR_BAD_ARGUMENT: i32 = -5;
pub const ERR_FAILED: i32 = -6;
pub const ERR_RECURSION: i32 = -7;

// Levels of the host function log.
pub const LEVEL_DEBUG: u32 = 0;
pub const LEVEL_INFO: u32 = 1;
pub const LEVEL_WARN: u32 = 2;
pub const LEVEL_ERROR: u32 = 3;

/// The host's functions as they are.
mod host {
    imports! { "cocache"
        /// Writes one line to the namespace's log at the given level.
        pub fn log(level: u32, line: *const u8, line_size: usize);
        /// Returns a value from loader.settings.
        pub fn setting(name: *const u8, name_size: usize, buf: *mut u8, buf_size: usize) -> i32;
        /// A secret that the configuration exposes to the loader.
        pub fn secret(name: *const u8, name_size: usize, buf: *mut u8, buf_size: usize) -> i32;
        /// Returns a request header that the route lists in loader-headers. The name is not case-sensitive.
        pub fn request_header(name: *const u8, name_size: usize, buf: *mut u8, buf_size: usize) -> i32;
        /// The time, in milliseconds since 1970.
        pub fn now_ms() -> u64;
        /// Fills all of buf with random bytes and returns 0.
        pub fn random(buf: *mut u8, buf_size: usize) -> i32;
        /// Returns the load's W3C traceparent header.
        pub fn traceparent(buf: *mut u8, buf_size: usize) -> i32;
        /// Starts the HTTP request `METHOD URL\n`, lines of `name: value\n`, `\n`, body, and returns a handle without waiting.
        pub fn fetch(request: *const u8, request_size: usize) -> i32;
        /// Like fetch, with lines of `name: value\n` as options: timeout-ms (0 for none), redirect (follow, manual or error), and a via for each earlier URL if the module follows a redirect itself. An unknown option is refused.
        pub fn fetch_with(request: *const u8, request_size: usize, options: *const u8, options_size: usize) -> i32;
        /// Reads a key of another namespace and returns a handle.
        pub fn get(ns: *const u8, ns_size: usize, key: *const u8, key_size: usize) -> i32;
        /// Runs a SQL query with a sequence of values as parameters, and returns a handle. Reading it gives an array of column names and an array per row, or one error value.
        pub fn query(database: *const u8, database_size: usize, sql: *const u8, sql_size: usize, params: *const u8, params_size: usize) -> i32;
        /// Waits for a fetch: `STATUS URL\n`, lines of `name: value\n`. For a get, the lines are ttl and version.
        pub fn info(handle: i32, buf: *mut u8, buf_size: usize) -> i32;
        /// Waits for a fetch, and returns its trailers as lines of `name: value\n`.
        pub fn trailers(handle: i32, buf: *mut u8, buf_size: usize) -> i32;
        /// Waits for a fetch, and returns the lines status-text, proto and uncompressed (true or false) as `name: value\n`. Skip other names.
        pub fn details(handle: i32, buf: *mut u8, buf_size: usize) -> i32;
        /// Reads the next bytes of a body or value and returns their count, or 0 at the end.
        pub fn read(handle: i32, buf: *mut u8, buf_size: usize) -> i32;
        /// Closes a handle. All handles are closed when the call ends.
        pub fn close(handle: i32) -> i32;
    }
}

// End of what is written.

/// An error from a host function: one of the `ERR` codes. If the load fails with
/// it, the host replaces its text by the cause, which is also in the namespace's log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HostError(pub i32);

impl Display for HostError {
    fn fmt(&self, f: &mut Formatter) -> fmt::Result {
        f.write_str(match self.0 {
            ERR_NOT_FOUND => "not found",
            ERR_DENIED => "not allowed by the namespace's configuration",
            ERR_LIMIT => "namespace limit exceeded",
            ERR_DEADLINE => "deadline exceeded",
            ERR_BAD_ARGUMENT => "bad argument",
            ERR_RECURSION => "recursive namespace read",
            _ => "failed",
        })
    }
}

impl std::error::Error for HostError {}

fn checked(answer: i32) -> std::result::Result<usize, HostError> {
    usize::try_from(answer).map_err(|_| HostError(answer))
}

/// Calls a host function that says how long its text is and writes it once there
/// is room.
fn text(call: impl Fn(*mut u8, usize) -> i32) -> std::result::Result<String, HostError> {
    let mut buf = vec![0; checked(call(std::ptr::null_mut(), 0))?];
    checked(call(buf.as_mut_ptr(), buf.len()))?;
    Ok(String::from_utf8_lossy(&buf).into_owned())
}

/// Writes one line to the namespace's log, at one of the `LEVEL`s.
pub fn log(level: u32, line: &str) {
    unsafe { host::log(level, line.as_ptr(), line.len()) }
}

/// Returns a value from loader.settings.
pub fn setting(name: &str) -> Option<String> {
    text(|buf, size| unsafe { host::setting(name.as_ptr(), name.len(), buf, size) }).ok()
}

/// A secret, if the configuration exposes it to the loader.
pub fn secret(name: &str) -> Option<String> {
    text(|buf, size| unsafe { host::secret(name.as_ptr(), name.len(), buf, size) }).ok()
}

/// Returns a request header that the route lists in loader-headers. The name is not case-sensitive.
pub fn header(name: &str) -> Option<String> {
    text(|buf, size| unsafe { host::request_header(name.as_ptr(), name.len(), buf, size) }).ok()
}

/// Returns the load's W3C traceparent header.
pub fn traceparent() -> Option<String> {
    text(|buf, size| unsafe { host::traceparent(buf, size) }).ok()
}

/// The time, in milliseconds since 1970. Unlike `SystemTime`, it also works without WASI.
pub fn now() -> u64 {
    unsafe { host::now_ms() }
}

/// Fills a buffer with random bytes.
pub fn random(buf: &mut [u8]) {
    unsafe { host::random(buf.as_mut_ptr(), buf.len()) };
}

/// An HTTP request. A URL string converts to a GET request.
#[derive(Default)]
pub struct Request<'a> {
    /// GET when empty.
    pub method: &'a str,
    pub url: &'a str,
    pub headers: &'a [(&'a str, &'a str)],
    pub body: &'a [u8],
}

impl<'a, T: AsRef<str> + ?Sized> From<&'a T> for Request<'a> {
    fn from(url: &'a T) -> Request<'a> {
        Request { url: url.as_ref(), ..Request::default() }
    }
}

/// A `Request`, or a URL as a `String` or a reference to any text. With the feature `http`, also an `http::Request`.
pub trait Fetchable {
    fn encode(self) -> Vec<u8>;
}

impl<'a, T: Into<Request<'a>>> Fetchable for T {
    fn encode(self) -> Vec<u8> {
        encode_request(self.into())
    }
}

impl Fetchable for String {
    fn encode(self) -> Vec<u8> {
        encode_request(Request::from(&self))
    }
}

#[cfg(feature = "http")]
impl<B: AsRef<[u8]>> Fetchable for ::http::Request<B> {
    fn encode(self) -> Vec<u8> {
        // The crate's types cannot contain a line feed.
        let mut frame = format!("{} {}\n", self.method(), self.uri()).into_bytes();
        for (name, value) in self.headers() {
            frame.extend([name.as_ref(), &b": "[..], value.as_bytes(), b"\n"].concat());
        }
        [&frame[..], b"\n", self.body().as_ref()].concat()
    }
}

#[cfg(feature = "http")]
impl TryFrom<Response> for ::http::Response<Vec<u8>> {
    type Error = ::http::Error;

    fn try_from(response: Response) -> ::http::Result<Self> {
        let head = ::http::Response::builder().status(response.status);
        response.headers.into_iter().fold(head, |head, (name, value)| head.header(name, value)).body(response.body)
    }
}

/// A whole HTTP response. With the feature `http`, `try_into` converts it to an `http::Response<Vec<u8>>`.
pub struct Response {
    pub status: u16,
    /// The final URL, after redirects.
    pub url: String,
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

impl Response {
    /// The first header with this name, in any letter case.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(n, _)| n.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
    }
}

/// Performs a request.
pub fn fetch(request: impl Fetchable) -> std::result::Result<Response, HostError> {
    start_fetch(request)?.response()
}

/// Starts a request and returns at once, so that several can run concurrently.
pub fn start_fetch(request: impl Fetchable) -> std::result::Result<Pending, HostError> {
    let frame = request.encode();
    let handle = unsafe { host::fetch(frame.as_ptr(), frame.len()) };
    checked(handle).map(|_| Pending(handle))
}

/// What to do with a response that points elsewhere.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub enum Redirect {
    #[default]
    Follow,
    /// Return that response.
    Manual,
    /// Fail with `ERR_FAILED`.
    Error,
}

/// The options of one request.
#[derive(Debug, Default, Clone)]
pub struct FetchOptions {
    timeout_ms: u32,
    redirect: Redirect,
}

impl FetchOptions {
    /// No timeout, and redirects are followed.
    pub fn new() -> FetchOptions {
        FetchOptions::default()
    }

    /// Limits the request with its redirects and the response's body, to at least a millisecond.
    /// The request then fails with `HostError(ERR_DEADLINE)`, and the load continues.
    pub fn timeout(self, timeout: Duration) -> FetchOptions {
        FetchOptions { timeout_ms: milliseconds(timeout).max(1), ..self }
    }

    /// Sets the redirect mode.
    pub fn redirect(self, redirect: Redirect) -> FetchOptions {
        FetchOptions { redirect, ..self }
    }
}

/// `fetch` with options.
pub fn fetch_with(request: impl Fetchable, options: FetchOptions) -> std::result::Result<Response, HostError> {
    start_fetch_with(request, options)?.response()
}

/// `start_fetch` with options.
pub fn start_fetch_with(request: impl Fetchable, options: FetchOptions) -> std::result::Result<Pending, HostError> {
    let frame = request.encode();
    let redirect = ["follow", "manual", "error"][options.redirect as usize];
    let lines = format!("timeout-ms: {}\nredirect: {redirect}\n", options.timeout_ms);
    let handle = unsafe { host::fetch_with(frame.as_ptr(), frame.len(), lines.as_ptr(), lines.len()) };
    checked(handle).map(|_| Pending(handle))
}

fn encode_request(r: Request) -> Vec<u8> {
    let method = if r.method.is_empty() { "GET" } else { r.method };
    // A carriage return does not end a line, so a key that is part of one cannot add a header.
    let line = |text: String| text.replace('\n', "\r") + "\n";
    let mut frame = line(format!("{method} {}", r.url));
    for (name, value) in r.headers {
        frame += &line(format!("{name}: {value}"));
    }
    [frame.as_bytes(), b"\n", r.body].concat()
}

/// Reads lines of `name: value`.
fn fields(lines: std::str::Lines) -> Vec<(String, String)> {
    lines.filter_map(|line| line.split_once(": ")).map(|(n, v)| (n.to_string(), v.to_string())).collect()
}

/// A request or a read that the host performs. It ends when it is dropped.
pub struct Pending(i32);

impl Pending {
    /// Waits for the response.
    pub fn response(self) -> std::result::Result<Response, HostError> {
        let head = text(|buf, size| unsafe { host::info(self.0, buf, size) })?;
        let mut lines = head.lines();
        let (status, url) = lines.next().and_then(|line| line.split_once(' ')).unwrap_or_default();
        Ok(Response {
            status: status.parse().unwrap_or_default(),
            url: url.to_string(),
            headers: fields(lines),
            body: self.read_all()?,
        })
    }

    /// Waits for the response, and returns its trailers. Call it before `response`.
    pub fn trailers(&self) -> std::result::Result<Vec<(String, String)>, HostError> {
        Ok(fields(text(|buf, size| unsafe { host::trailers(self.0, buf, size) })?.lines()))
    }

    /// Like `trailers`, for the first one with this name in any letter case, such as `grpc-status`.
    pub fn trailer(&self, name: &str) -> std::result::Result<Option<String>, HostError> {
        Ok(self.trailers()?.into_iter().find(|(n, _)| n.eq_ignore_ascii_case(name)).map(|(_, value)| value))
    }

    fn read_all(self) -> std::result::Result<Vec<u8>, HostError> {
        let mut all = Vec::new();
        loop {
            let begin = all.len();
            all.resize(begin.max(2048) * 2, 0);
            let n = checked(unsafe { host::read(self.0, all[begin..].as_mut_ptr(), all.len() - begin) })?;
            all.truncate(begin + n);
            if n == 0 {
                return Ok(all);
            }
        }
    }
}

impl Drop for Pending {
    fn drop(&mut self) {
        unsafe { host::close(self.0) };
    }
}

/// Reads a key of another namespace that the configuration allows; `None` when it
/// does not exist there.
pub fn get(namespace: &str, key: &[u8]) -> std::result::Result<Option<Vec<u8>>, HostError> {
    let handle = unsafe { host::get(namespace.as_ptr(), namespace.len(), key.as_ptr(), key.len()) };
    match handle {
        ERR_NOT_FOUND => Ok(None),
        _ => checked(handle).and_then(|_| Pending(handle).read_all()).map(Some),
    }
}

/// A parameter or a column value of a SQL query. Use `into` to make a parameter.
#[derive(Debug, Clone, PartialEq)]
pub enum SqlValue {
    Null,
    Bool(bool),
    Integer(i64),
    Float(f64),
    /// Any type without a variant of its own. As a parameter, PostgreSQL infers its type.
    Text(String),
    Json(String),
    Bytes(Vec<u8>),
    Array(Vec<SqlValue>),
}

impl From<&str> for SqlValue {
    fn from(text: &str) -> SqlValue {
        SqlValue::Text(text.to_string())
    }
}

impl From<i64> for SqlValue {
    fn from(n: i64) -> SqlValue {
        SqlValue::Integer(n)
    }
}

impl SqlValue {
    /// The text of a `Text` or a `Json`.
    pub fn as_str(&self) -> Option<&str> {
        match self {
            SqlValue::Text(text) | SqlValue::Json(text) => Some(text),
            _ => None,
        }
    }

    /// A value: kind (1), size (4), data.
    fn encode(&self) -> Vec<u8> {
        let (kind, data) = match self {
            SqlValue::Null => (VALUE_NULL, Vec::new()),
            SqlValue::Bool(b) => (VALUE_BOOL, b.to_string().into()),
            SqlValue::Integer(n) => (VALUE_INTEGER, n.to_string().into()),
            SqlValue::Float(f) => (VALUE_FLOAT, f.to_string().into()),
            SqlValue::Text(text) | SqlValue::Json(text) => (VALUE_TEXT, text.as_bytes().into()),
            SqlValue::Bytes(bytes) => (VALUE_BYTES, bytes.clone()),
            SqlValue::Array(elements) => (VALUE_ARRAY, elements.iter().flat_map(SqlValue::encode).collect()),
        };
        [&[kind as u8][..], &(data.len() as u32).to_le_bytes(), &data].concat()
    }

    fn decode_all(mut encoded: &[u8]) -> std::result::Result<Vec<SqlValue>, Error> {
        let mut values = Vec::new();
        while !encoded.is_empty() {
            let (data, rest) = encoded[VALUE_HEADER as usize..].split_at(number(encoded, 1, 4) as usize);
            values.push(SqlValue::decode(encoded[0].into(), data)?);
            encoded = rest;
        }
        Ok(values)
    }

    fn decode(kind: u32, data: &[u8]) -> std::result::Result<SqlValue, Error> {
        let text = || std::str::from_utf8(data);
        Ok(match kind {
            VALUE_NULL => SqlValue::Null,
            VALUE_BOOL => SqlValue::Bool(data == b"true"),
            VALUE_INTEGER => SqlValue::Integer(text()?.parse()?),
            VALUE_FLOAT => SqlValue::Float(text()?.parse()?),
            VALUE_JSON => SqlValue::Json(text()?.to_string()),
            VALUE_BYTES => SqlValue::Bytes(data.to_vec()),
            VALUE_ARRAY => SqlValue::Array(SqlValue::decode_all(data)?),
            VALUE_ERROR | VALUE_RETRY => {
                let (code, message) = text()?.split_once(' ').unwrap_or_default();
                let status = if kind == VALUE_RETRY { STATUS_RETRY } else { STATUS_ERROR };
                return Err(Error { status, ..error(code, message) });
            }
            _ => SqlValue::Text(text()?.to_string()),
        })
    }
}

/// The result of a query.
pub struct Table {
    pub columns: Vec<String>,
    pub rows: Vec<Vec<SqlValue>>,
}

/// Runs one read-only statement on a database in loader.allow.databases. A temporary failure is
/// returned as a `retry`.
pub fn query(database: &str, sql: &str, params: &[SqlValue]) -> std::result::Result<Table, Error> {
    let params: Vec<u8> = params.iter().flat_map(SqlValue::encode).collect();
    let handle =
        unsafe { host::query(database.as_ptr(), database.len(), sql.as_ptr(), sql.len(), params.as_ptr(), params.len()) };
    checked(handle)?;
    let mut rows = SqlValue::decode_all(&Pending(handle).read_all()?)?.into_iter().map(|row| match row {
        SqlValue::Array(values) => values,
        other => vec![other],
    });
    let columns = rows.next().unwrap_or_default().iter().filter_map(SqlValue::as_str).map(String::from).collect();
    Ok(Table { columns, rows: rows.collect() })
}

// From here on: what the host calls, and its frames. All integers are little
// endian and nothing is aligned.

thread_local! {
    /// What the host writes and what it reads. Both live until the next call.
    static REQUEST: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static RESPONSE: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// Room for a request, or null when memory ran out.
pub fn allocate(size: usize) -> *mut u8 {
    initialize();
    REQUEST.with(|request| {
        let mut request = request.borrow_mut();
        request.clear();
        request.try_reserve(size).map_or(std::ptr::null_mut(), |_| request.as_mut_ptr())
    })
}

type Load<E> = fn(&[u8], &Context) -> std::result::Result<Answer, E>;

pub fn answer<E: Into<Error>>(frame: *const u8, size: usize, load: Load<E>) -> u64 {
    let load = never_inlined(load);
    let frame = unsafe { std::slice::from_raw_parts(frame, size) };
    let context = context(frame);
    let results = records(frame).map(|(key, previous_version)| load(key, &Context { previous_version, ..context }));
    encode_results(results.map(|result| result.map_err(Into::into)))
}

pub fn answer_all(frame: *const u8, size: usize, load_all: fn(&[&[u8]], &Context) -> Vec<Result>) -> u64 {
    let load_all = never_inlined(load_all);
    let frame = unsafe { std::slice::from_raw_parts(frame, size) };
    let keys: Vec<&[u8]> = records(frame).map(|(key, _)| key).collect();
    let results = load_all(&keys, &context(frame));
    assert!(results.len() == keys.len(), "{} results for {} keys", results.len(), keys.len());
    encode_results(results.into_iter())
}

/// Hides a function pointer from the optimizer, so that the function keeps its name in stack traces.
fn never_inlined<F: Copy>(function: F) -> F {
    unsafe { std::ptr::read_volatile(&function) }
}

fn number(frame: &[u8], at: usize, size: usize) -> u64 {
    frame[at..at + size].iter().rev().fold(0, |n, byte| n << 8 | u64::from(*byte))
}

/// The request's header: size of the header (2 bytes), kind (1), flags (1), budget
/// in milliseconds (4), count of keys (4), reserved (4).
fn context(frame: &[u8]) -> Context {
    let background = number(frame, 3, 1) as u32 & FLAG_BACKGROUND != 0;
    Context { background, deadline: now() + number(frame, 4, 4), previous_version: 0 }
}

/// The keys and their previous versions. A record: size of what follows (4), size
/// of the key (4), previous version (8), key. What a newer host adds behind the
/// header or a key is stepped over.
fn records(frame: &[u8]) -> impl Iterator<Item = (&[u8], u64)> {
    let mut rest = &frame[number(frame, 0, 2) as usize..];
    (0..number(frame, 8, 4)).map(move |_| {
        let (record, next) = rest.split_at(4 + number(rest, 0, 4) as usize);
        rest = next;
        let key = &record[REQUEST_RECORD as usize..][..number(record, 4, 4) as usize];
        (key, number(record, 8, 8))
    })
}

fn encode_results(results: impl Iterator<Item = Result>) -> u64 {
    let mut frame = Vec::new();
    results.for_each(|result| write(&mut frame, result));
    // The rest of a line from `print!` belongs to this call's log.
    #[cfg(target_os = "wasi")]
    let _ = std::io::Write::flush(&mut std::io::stdout());
    let packed = (frame.as_ptr() as u64) << 32 | frame.len() as u64;
    RESPONSE.with(|response| *response.borrow_mut() = frame);
    packed
}

/// An answer: status and reserved (4), ttl (4), version (8), size of the body (4),
/// size of the TLVs (4), body, TLVs.
fn write(frame: &mut Vec<u8>, result: Result) {
    let (status, ttl_ms, version, body, tlvs) = match result {
        Ok(a) => (a.status, a.ttl_ms, a.version, a.body, [tlv(TLV_CONTENT_TYPE, &a.content_type), a.tags].concat()),
        Err(e) => (e.status, e.after_ms, 0, e.message.into_bytes(), tlv(TLV_ERROR_CODE, &e.code)),
    };
    for n in [status, ttl_ms, version as u32, (version >> 32) as u32, body.len() as u32, tlvs.len() as u32] {
        frame.extend(n.to_le_bytes());
    }
    frame.extend(body);
    frame.extend(tlvs);
}

/// A TLV: type and reserved (4), size (4), bytes. An empty one is left out.
fn tlv(kind: u32, text: &str) -> Vec<u8> {
    if text.is_empty() {
        return Vec::new();
    }
    [&kind.to_le_bytes(), &(text.len() as u32).to_le_bytes(), text.as_bytes()].concat()
}

mod env {
    imports! { "env"
        /// Ends the call with an error that has this text and place. The texts are
        /// objects of AssemblyScript, for which the host has it.
        pub fn abort(text: *const u16, file: *const u16, line: u32, column: u32);
    }
}

__cocache_edition! { _ => {
    unsafe extern "C" { fn __wasm_call_ctors(); }
} {
    extern "C" { fn __wasm_call_ctors(); }
} }

/// Prepares an instance at its first call.
fn initialize() {
    static ONCE: std::sync::Once = std::sync::Once::new();
    ONCE.call_once(|| {
        // Without this call, the linker makes every export run all constructors again, and wasi-libc's leak memory.
        #[cfg(target_os = "wasi")]
        unsafe {
            __wasm_call_ctors()
        };
        // Without the hook, a panic is a trap that has neither its text nor its place.
        std::panic::set_hook(Box::new(|info| {
            let payload = info.payload();
            let text = payload.downcast_ref::<&str>().copied();
            let text = text.or_else(|| payload.downcast_ref::<String>().map(String::as_str)).unwrap_or("panic");
            let (file, line, column) = info.location().map_or(("", 0, 0), |l| (l.file(), l.line(), l.column()));
            let (text, file) = (object(text), object(file));
            unsafe { env::abort(text[2..].as_ptr(), file[2..].as_ptr(), line, column) }
        }))
    });
}

/// A text as AssemblyScript has it: its size in bytes (4), then UTF-16.
fn object(text: &str) -> Vec<u16> {
    let size = 2 * text.encode_utf16().count() as u32;
    [size as u16, (size >> 16) as u16].into_iter().chain(text.encode_utf16()).collect()
}
