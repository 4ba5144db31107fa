//case:crate url = "=2.3.1"
//case:key ../ä ö?q=1#top
//case:key https://Bücher.example:443/a/./b

pub fn load(reference: &str) -> crate::Result<Vec<u8>> {
    let mut url = url::Url::parse("https://example.com/docs/guide/")?.join(reference)?;
    url.query_pairs_mut().append_pair("from", "a&b c");
    Ok(String::from(url).into())
}
