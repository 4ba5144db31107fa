//case:crate flate2 = "=1.0.25"
//case:key article.md
//case:key items.json

use flate2::{read::GzDecoder, write::GzEncoder, Compression};
use std::io::{Read, Write};

pub fn load(file: &str) -> crate::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(&crate::get(&format!("/files/{file}"))?)?;
    let compressed = encoder.finish()?;
    let mut restored = Vec::new();
    GzDecoder::new(&compressed[..]).read_to_end(&mut restored)?;
    Ok([compressed, restored].concat())
}
