//case:crate uuid = { version = "=1.2.1", features = ["v5"] }
//case:key example.com
//case:key example.org

use uuid::Uuid;

pub fn load(name: &str) -> crate::Result<Vec<u8>> {
    Ok(Uuid::new_v5(&Uuid::NAMESPACE_DNS, name.as_bytes()).to_string().into())
}
