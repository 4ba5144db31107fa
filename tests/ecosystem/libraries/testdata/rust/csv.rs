//case:crate csv = "=1.1.6"
//case:arm64
//case:key Ada;"Lovelace; Countess";1815
//case:key "say ""hi""";ü,ö;

pub fn load(row: &str) -> crate::Result<Vec<u8>> {
    let mut reader = csv::ReaderBuilder::new().delimiter(b';').has_headers(false).from_reader(row.as_bytes());
    let mut writer = csv::Writer::from_writer(Vec::new());
    for record in reader.records() {
        writer.write_record(&record?)?;
    }
    Ok(writer.into_inner()?)
}
