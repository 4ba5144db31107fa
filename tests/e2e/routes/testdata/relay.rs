// Asks the origin for its key, and returns the response.
mod cocache;

cocache::handle!(load);

fn load(key: &[u8], _ctx: &cocache::Context) -> cocache::Result {
    let url = cocache::setting("origin").unwrap_or_default() + &String::from_utf8_lossy(key);
    let user = cocache::header("Authorization");
    let sent: Vec<_> = user.iter().map(|user| ("Authorization", user.as_str())).collect();
    let response = cocache::fetch(cocache::Request { method: "GET", url: &url, headers: &sent, body: &[] })?;
    let headers: Vec<_> = response.headers.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    Ok(cocache::respond(response.status, &headers, &response.body))
}
