//! Returns how often its constructor has run.
#[path = "../../../../sdk/rust/cocache.rs"]
mod cocache;

use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

static RUNS: AtomicU32 = AtomicU32::new(0);

extern "C" fn construct() {
    RUNS.fetch_add(1, SeqCst);
}

#[used]
#[link_section = ".init_array"]
static CONSTRUCTOR: extern "C" fn() = construct;

cocache::handle!(load);

fn load(_key: &[u8], _ctx: &cocache::Context) -> cocache::Result {
    Ok(cocache::value(RUNS.load(SeqCst).to_string()))
}
