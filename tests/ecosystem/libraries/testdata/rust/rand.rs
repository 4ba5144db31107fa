//case:crate rand = { version = "=0.8.5", default-features = false, features = ["std_rng"] }
//case:key 1
//case:key 42

// The default features need getrandom, and Debian 12's does not build for WASI.
use rand::{rngs::StdRng, seq::SliceRandom, SeedableRng};

pub fn load(seed: &str) -> crate::Result<Vec<u8>> {
    let mut order: Vec<u32> = (0..50).collect();
    order.shuffle(&mut StdRng::seed_from_u64(seed.parse()?));
    Ok(format!("{order:?}").into())
}
