//! The workload json with structs instead of serde_json::Value. It needs serde's derive feature.
mod cocache;

use serde::{Deserialize, Serialize};

cocache::handle!(load);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Product {
    id: u64,
    name: String,
    price: f64,
    in_stock: bool,
    tags: Vec<String>,
    vendor: Vendor,
}

#[derive(Deserialize)]
struct Vendor {
    name: String,
}

#[derive(Serialize)]
struct Summary {
    id: u64,
    name: String,
    price: f64,
    tags: String,
    vendor: String,
}

fn load(_key: &[u8], _ctx: &cocache::Context) -> cocache::Result {
    let origin = cocache::setting("origin").unwrap_or_default();
    let products: Vec<Product> = serde_json::from_slice(&cocache::fetch(format!("{origin}/products").as_str())?.body)?;
    let kept: Vec<Summary> = products
        .into_iter()
        .filter(|p| p.in_stock && p.price >= 20.0)
        .map(|p| Summary { id: p.id, name: p.name, price: p.price, tags: p.tags.join(","), vendor: p.vendor.name })
        .collect();
    Ok(cocache::value(serde_json::to_vec(&kept)?))
}
