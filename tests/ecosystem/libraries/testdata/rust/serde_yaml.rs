//case:crate serde_yaml = "=0.8.26"
//case:key {name: Ada, ratio: 0.1, tags: [a, "ü"]}
//case:key [&a {n: 1e3}, *a, null]

use serde_yaml::Value;

pub fn load(document: &str) -> crate::Result<Vec<u8>> {
    let items: Value = serde_yaml::from_slice(&crate::get("/files/items.json")?)?;
    Ok(serde_yaml::to_vec(&[serde_yaml::from_str(document)?, items])?)
}
