//! Makes a loader of a case's function `load`.
mod case;
mod cocache;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

cocache::handle!(load);

fn load(key: &[u8], _ctx: &cocache::Context) -> cocache::Result {
    Ok(cocache::value(case::load(std::str::from_utf8(key)?)?))
}

/// Returns the body that the origin has at a path.
#[allow(dead_code)]
fn get(path: &str) -> Result<Vec<u8>> {
    let origin = cocache::setting("origin").ok_or("the setting origin is missing")?;
    let response = cocache::fetch(format!("{origin}{path}"))?;
    match response.status {
        200 => Ok(response.body),
        status => Err(format!("the origin answered {status}").into()),
    }
}
