//case:crate unicode-normalization = "=0.1.22"
//case:key Crème brûlée ﬁn ①
//case:key 한국어 Ångström

use unicode_normalization::UnicodeNormalization;

pub fn load(text: &str) -> crate::Result<Vec<u8>> {
    Ok(text.nfkd().chain(text.nfd().nfc()).collect::<String>().into())
}
