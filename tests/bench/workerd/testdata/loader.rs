//! The workloads pass and json. It replaces the source of the Rust template.
mod cocache;

use serde_json::{json, Value};

cocache::handle!(load);

fn load(_key: &[u8], _ctx: &cocache::Context) -> cocache::Result {
    let origin = cocache::setting("origin").unwrap_or_default();
    if cocache::setting("work").as_deref() == Some("pass") {
        return Ok(cocache::value(cocache::fetch(format!("{origin}/small").as_str())?.body));
    }
    let products: Vec<Value> = serde_json::from_slice(&cocache::fetch(format!("{origin}/products").as_str())?.body)?;
    let kept: Vec<Value> = products.iter().filter(|p| p["inStock"] == true && p["price"].as_f64() >= Some(20.0)).map(summary).collect();
    Ok(cocache::value(serde_json::to_vec(&kept)?))
}

fn summary(p: &Value) -> Value {
    let tags: Vec<&str> = p["tags"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    json!({ "id": p["id"], "name": p["name"], "price": p["price"], "tags": tags.join(","), "vendor": p["vendor"]["name"] })
}
