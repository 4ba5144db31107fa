//case:crate rand = "=0.8.5"
//case:key 1
//case:key 42

use rand::{rngs::StdRng, seq::SliceRandom, SeedableRng};

pub fn load(seed: &str) -> crate::Result<Vec<u8>> {
    let mut order: Vec<u32> = (0..50).collect();
    order.shuffle(&mut StdRng::seed_from_u64(seed.parse()?));
    let differ = rand::random::<u128>() != rand::random::<u128>();
    Ok(format!("{order:?} {differ}").into())
}
