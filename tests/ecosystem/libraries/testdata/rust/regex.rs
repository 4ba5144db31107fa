//case:crate regex = "=1.7.1"
//case:arm64
//case:key (?i)\b[a-m]\w+
//case:key \p{Lu}\p{Ll}{3,}

pub fn load(pattern: &str) -> crate::Result<Vec<u8>> {
    let text = String::from_utf8(crate::get("/files/article.md")?)?;
    Ok(regex::Regex::new(pattern)?.replace_all(&text, "<$0>").into_owned().into())
}
