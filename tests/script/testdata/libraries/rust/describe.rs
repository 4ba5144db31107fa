pub fn describe(key: &str) -> Result<String, Box<dyn std::error::Error + Send + Sync>> {
    let uri: http::Uri = format!("https://user@example.com:8443/{key}?page={key}").parse()?;
    Ok(format!("{:?} {:?} {} {:?}", uri.host(), uri.port_u16(), uri.path(), uri.query()))
}
