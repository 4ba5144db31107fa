//! The loader that the tests talk to, in Rust. See build.sh.

#[path = "../../../../sdk/rust/cocache.rs"]
mod cocache;

use cocache::{absent, error, retry, value, Context, FetchOptions, HostError, Redirect, SqlValue};
use std::time::Duration;

cocache::handle!(load);
cocache::handle_all!(load_all);

fn load_all(keys: &[&[u8]], context: &Context) -> Vec<cocache::Result> {
    let one = |key: &&[u8]| if *key == b"leave-out" { Ok(absent()) } else { load(key, context) };
    keys.iter().filter(|key| **key != b"short").map(one).collect()
}

fn load(key: &[u8], context: &Context) -> cocache::Result {
    match key.iter().position(|byte| *byte == b'/') {
        Some(slash) => with_rest(&key[..slash], &key[slash + 1..]),
        None => fixed(key, context),
    }
}

fn with_rest(verb: &[u8], rest: &[u8]) -> cocache::Result {
    if verb == b"echo" {
        return Ok(value(rest));
    }
    let rest = std::str::from_utf8(rest)?;
    Ok(match verb {
        b"respond" => {
            let answer = cocache::respond(418, &[("x-word", rest), ("connection", "close")], "tea\n\npot");
            if rest == "once" { answer.no_store() } else { answer }
        }
        b"tags" => value("x").tags(rest.split(',')),
        b"absent-tags" => absent().tags(rest.split(',')),
        b"query" => value(query(rest)?),
        b"size" => value((0..rest.parse::<usize>()?).map(|i| (i % 251) as u8).collect::<Vec<u8>>()),
        b"setting" => cocache::setting(rest).map_or_else(absent, value),
        b"secret" => cocache::secret(rest).map_or_else(absent, value),
        b"get" => cocache::get("orgs", rest.as_bytes())?.map_or_else(absent, value),
        b"post" => value(post(rest)?),
        b"sleep" => sleep(rest.parse()?),
        b"fetch" => value(cocache::fetch(rest)?.body),
        b"impatient" => value(fetch_with(rest, FetchOptions::new().timeout(Duration::from_millis(200)))?),
        b"follow" => value(fetch_with(rest, FetchOptions::new())?),
        b"manual" => value(fetch_with(rest, FetchOptions::new().redirect(Redirect::Manual))?),
        b"error" => value(fetch_with(rest, FetchOptions::new().redirect(Redirect::Error))?),
        b"grpc" => value(call_grpc(rest.as_bytes()[0], &rest[1..])?),
        b"log" => {
            cocache::log(cocache::LEVEL_INFO, rest);
            value("ok")
        }
        _ => return Err(error("", "no such key")),
    })
}

fn fixed(key: &[u8], context: &Context) -> cocache::Result {
    Ok(match key {
        b"empty" => value(""),
        b"absent" => absent(),
        b"absent-ttl" => absent().ttl(Duration::from_secs(7)),
        b"retry" => return Err(retry("try later", Duration::from_secs(3))),
        b"error" => return Err(error("E_LUCK", "no such luck")),
        b"ttl" => value("x").ttl(Duration::from_secs(300)),
        b"ttl-forever" => value("x").forever(),
        b"ttl-zero" => value("x").ttl(Duration::ZERO),
        b"version" => value("x").version(u64::MAX),
        b"no-store" => value("x").no_store(),
        b"type" => value("x").content_type("image/png"),
        b"background" => value(context.background.to_string()),
        b"previous" => value(context.previous_version.to_string()),
        b"spin" => loop {},
        b"deadline" => value(context.deadline.to_string()),
        b"header" => cocache::header("X-User").map_or_else(absent, value),
        b"traceparent" => cocache::traceparent().map_or_else(absent, value),
        b"random" => value(random()),
        b"crash" => panic!("out of luck"),
        b"nonsense" => value("x").content_type("not\nprintable"),
        _ => return Err(error("", "no such key")),
    })
}

fn fetch_with(url: &str, options: FetchOptions) -> Result<String, HostError> {
    match cocache::fetch_with(url, options) {
        Err(HostError(cocache::ERR_DEADLINE)) => Ok("fallback".into()),
        other => other.map(|r| format!("{} {}", r.status, r.header("location").unwrap_or_default())),
    }
}

fn call_grpc(service: u8, url: &str) -> Result<Vec<u8>, HostError> {
    let headers = &[("content-type", "application/grpc"), ("te", "trailers")];
    let body = &[0, 0, 0, 0, 3, 0x0a, 1, service];
    let call = cocache::start_fetch(cocache::Request { method: "POST", url, headers, body })?;
    let status = call.trailer("grpc-status")?.unwrap_or_default();
    Ok([status.as_bytes(), b" ", &call.response()?.body].concat())
}

/// Has two requests under way at once and answers what came of them.
fn post(url: &str) -> Result<String, cocache::Error> {
    let request = || cocache::Request { method: "POST", url, headers: &[("X-Word", "hello")], body: b"body" };
    let pending = [cocache::start_fetch(request())?, cocache::start_fetch(request())?];
    let mut out = String::new();
    for p in pending {
        let r = p.response()?;
        if !r.headers.contains(&("X-Answer".to_string(), "yes".to_string())) {
            return Err(error("", format!("{:?}", r.headers)));
        }
        out += &format!("{} {}\n", r.status, String::from_utf8_lossy(&r.body));
    }
    Ok(out)
}

fn query(sql: &str) -> Result<Vec<u8>, cocache::Error> {
    let array = SqlValue::Array(vec!["a\"b".into(), SqlValue::Null]);
    let table = cocache::query("main", sql, &[7.into(), SqlValue::Null, SqlValue::Bytes(vec![0, 0xff]), array])?;
    let mut out: Vec<u8> = table.columns.iter().flat_map(|name| format!("{} ", name).into_bytes()).collect();
    out.extend(table.rows.into_iter().map(SqlValue::Array).flat_map(show));
    Ok(out)
}

fn show(v: SqlValue) -> Vec<u8> {
    let (kind, data): (u32, Vec<u8>) = match v {
        SqlValue::Null => (cocache::VALUE_NULL, Vec::new()),
        SqlValue::Bool(b) => (cocache::VALUE_BOOL, b.to_string().into()),
        SqlValue::Integer(n) => (cocache::VALUE_INTEGER, n.to_string().into()),
        SqlValue::Float(f) => (cocache::VALUE_FLOAT, f.to_string().into()),
        SqlValue::Text(text) => (cocache::VALUE_TEXT, text.into()),
        SqlValue::Json(text) => (cocache::VALUE_JSON, text.into()),
        SqlValue::Bytes(bytes) => (cocache::VALUE_BYTES, bytes),
        SqlValue::Array(elements) => (cocache::VALUE_ARRAY, elements.into_iter().flat_map(show).collect()),
    };
    [format!("{}(", kind).as_bytes(), &data, b")"].concat()
}

fn random() -> [u8; 16] {
    let mut bytes = [0; 16];
    cocache::random(&mut bytes);
    bytes
}

#[link(wasm_import_module = "wasi_snapshot_preview1")]
extern "C" {
    fn poll_oneoff(subscriptions: *const u64, events: *mut u64, count: u32, written: *mut u32) -> i32;
}

fn sleep(ms: u64) -> cocache::Answer {
    let monotonic = [0, 0, 1, ms * 1_000_000, 0, 0];
    let (mut event, mut written) = ([0; 4], 0);
    unsafe { poll_oneoff(monotonic.as_ptr(), event.as_mut_ptr(), 1, &mut written) };
    value("slept")
}
