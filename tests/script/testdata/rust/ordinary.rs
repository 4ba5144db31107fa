//! What Rust programmers write without reading the SDK.
mod cocache;

use anyhow::Context as _;
use cocache::{value, Context};
use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

cocache::handle!(load_user);

fn load_user(key: &[u8], _ctx: &Context) -> cocache::Result {
    let url = String::from("https://api.invalid/");
    Ok(value(match std::str::from_utf8(key)? {
        "clock" => {
            let began = Instant::now();
            std::thread::sleep(Duration::from_millis(5));
            let skew = cocache::now().abs_diff(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() as u64);
            format!("slept {}, on time {}", began.elapsed() >= Duration::from_millis(5), skew < 60_000)
        }
        "random" => format!("seed {}", RandomState::new().build_hasher().finish()),
        "output" => {
            eprintln!("to stderr");
            print!("half a line");
            "printed".into()
        }
        "anyhow" => "x".parse::<u8>().context("parse the age")?.to_string(),
        "box" => Err(Box::<dyn std::error::Error>::from("a boxed error"))?,
        "shared" => Err(Box::<dyn std::error::Error + Send + Sync>::from("a shared error"))?,
        "string" => Err(String::from("a String"))?,
        "str" => None.ok_or("a str")?,
        "borrowed" => cocache::fetch(&url).context("ask the API")?.url,
        "owned" => cocache::fetch(url)?.url,
        _ => format!("{:?}", Duration::from_secs(1) - Duration::from_secs(key.len() as u64)),
    }))
}

// The loader itself may return another type of error.
const _: fn() = || {
    cocache::answer(std::ptr::null(), 0, |_, _| anyhow::bail!("not called"));
};
