//! Uses the crate http, and both features of the SDK.
mod cocache;
mod describe;

use cocache::{value, Context};

cocache::handle!(load);

fn load(key: &[u8], _ctx: &Context) -> cocache::Result {
    Ok(value(match std::str::from_utf8(key)? {
        "overflow" => recurse(u32::MAX).to_string(),
        "socket" => format!("{:?}", std::net::TcpStream::connect("api.invalid:80")?),
        "post" => {
            let request = http::Request::post("https://api.example.com/search?page=2").header("x-name", "Ada").body("query")?;
            let response: http::Response<Vec<u8>> = cocache::fetch(request)?.try_into()?;
            format!("{} {} {}", response.status(), response.headers()["x-total"].to_str()?, std::str::from_utf8(response.body())?)
        }
        key => describe::describe(key)?,
    }))
}

fn recurse(depth: u32) -> u32 {
    let frame = [depth; 1000];
    let below = if depth == 0 { 0 } else { recurse(depth - 1) };
    unsafe { std::ptr::read_volatile(&frame[below as usize % frame.len()]) }
}
