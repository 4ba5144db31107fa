//case:crate ring = "=0.16.20"
//case:key one seed
//case:key another seed

use ring::{digest, signature::Ed25519KeyPair};

pub fn load(seed: &str) -> crate::Result<Vec<u8>> {
    let seed = digest::digest(&digest::SHA256, seed.as_bytes());
    let pair = Ed25519KeyPair::from_seed_unchecked(seed.as_ref()).map_err(|error| error.to_string())?;
    Ok(pair.sign(&crate::get("/files/article.md")?).as_ref().into())
}
