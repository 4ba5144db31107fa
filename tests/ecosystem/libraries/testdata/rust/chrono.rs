//case:ci
//case:arm64
//case:current-rust
//case:crate chrono = { version = "=0.4.23", default-features = false, features = ["std"] }
//case:key 1790000000
//case:key 951782400
//case:key -86400

use chrono::{TimeZone, Utc};

/// Formats 100 timestamps, which takes many remainders.
pub fn load(first: &str) -> crate::Result<Vec<u8>> {
    let first: i64 = first.parse()?;
    let mut lines = String::new();
    for i in 0..100 {
        let time = Utc.timestamp_opt(first + i * 100_003, 0).single().ok_or("out of range")?;
        lines += &format!("{}\n", time.format("%Y-%m-%d %H:%M:%S"));
    }
    Ok(lines.into())
}
