//! Reports how it was built.
mod cocache;

cocache::handle!(load);

fn load(key: &[u8], _ctx: &cocache::Context) -> cocache::Result {
    if key == b"clock" {
        let _ = std::time::SystemTime::now();
    }
    let (flag, wasi, debug) = (cfg!(flag), cfg!(target_os = "wasi"), cfg!(debug_assertions));
    Ok(cocache::value(format!("flag {flag}, WASI {wasi}, debug {debug}")))
}
