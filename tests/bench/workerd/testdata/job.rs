//! The work of job.js. It replaces the source of the Rust template.
mod cocache;

use serde_json::{json, Value};

cocache::handle!(load);

fn load(key: &[u8], _ctx: &cocache::Context) -> cocache::Result {
    let key = String::from_utf8_lossy(key);
    let origin = cocache::setting("origin").unwrap_or_default();
    let body = cocache::fetch(format!("{origin}/{key}").as_str())?.body;
    if cocache::setting("work").as_deref() == Some("relay") {
        return Ok(cocache::value(body));
    }
    let item: Value = serde_json::from_slice(&body)?;
    Ok(cocache::value(serde_json::to_vec(&json!({ "item": item, "key": key }))?))
}
