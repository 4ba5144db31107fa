//case:crate chrono = "=0.4.23"
//case:key 2001-02-03T04:05:06+07:00
//case:key 2999-12-31T23:59:59Z

use chrono::{DateTime, Local, Utc};

pub fn load(expiry: &str) -> crate::Result<Vec<u8>> {
    let expiry = DateTime::parse_from_rfc3339(expiry)?;
    let expired = expiry < Utc::now();
    Ok(format!("{} {expired}", expiry.with_timezone(&Local).to_rfc2822()).into())
}
