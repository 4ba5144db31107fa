//case:ci
//case:arm64
//case:crate miniz_oxide = "=0.6.2"
//case:key 1
//case:key 6
//case:key 9

use miniz_oxide::{deflate::compress_to_vec_zlib, inflate::decompress_to_vec_zlib};

pub fn load(level: &str) -> crate::Result<Vec<u8>> {
    let compressed = compress_to_vec_zlib(&crate::get("/files/article.md")?.repeat(20), level.parse()?);
    let restored = decompress_to_vec_zlib(&compressed).map_err(|error| error.to_string())?;
    Ok([compressed, restored].concat())
}
