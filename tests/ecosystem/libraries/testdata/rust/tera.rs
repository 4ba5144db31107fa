//case:crate tera = { version = "=1.17.1", default-features = false }
//case:crate serde_json = "=1.0.87"
//case:key <Ada>
//case:key grace hopper

const PAGE: &str = "<h1>{{ name | title }}</h1>{% for item in items %}{{ loop.index }}: {{ item | json_encode }}{% endfor %}";

pub fn load(name: &str) -> crate::Result<Vec<u8>> {
    let items: serde_json::Value = serde_json::from_slice(&crate::get("/files/items.json")?)?;
    let mut context = tera::Context::new();
    context.insert("name", name);
    context.insert("items", &items);
    Ok(tera::Tera::one_off(PAGE, &context, true)?.into())
}
