//case:crate hmac = "=0.12.1"
//case:crate sha2 = "=0.10.5"
//case:arm64
//case:key secret
//case:key another secret, with ü

use hmac::{Hmac, Mac};
use sha2::{Sha256, Sha512};

pub fn load(key: &str) -> crate::Result<Vec<u8>> {
    let body = crate::get("/files/article.md")?;
    let short = Hmac::<Sha256>::new_from_slice(key.as_bytes())?.chain_update(&body).finalize();
    let long = Hmac::<Sha512>::new_from_slice(key.as_bytes())?.chain_update(&body).finalize();
    Ok(format!("{:x} {:x}", short.into_bytes(), long.into_bytes()).into())
}
