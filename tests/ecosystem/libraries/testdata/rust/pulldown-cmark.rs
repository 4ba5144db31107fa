//case:crate pulldown-cmark = { version = "=0.9.2", default-features = false }
//case:key article.md
//case:key table.md

use pulldown_cmark::{html, Options, Parser};

pub fn load(key: &str) -> crate::Result<Vec<u8>> {
    let source = String::from_utf8(crate::get(&format!("/files/{key}"))?)?;
    let mut page = String::new();
    html::push_html(&mut page, Parser::new_ext(&source, Options::all()));
    Ok(page.into())
}
