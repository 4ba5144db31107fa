//case:crate image = { version = "=0.24.3", default-features = false, features = ["jpeg", "png"] }
//case:key 16
//case:key 50

use image::{imageops::FilterType, DynamicImage, ImageOutputFormat, Rgb, RgbImage};
use std::io::Cursor;

/// Makes a JPEG thumbnail of a PNG.
pub fn load(width: &str) -> crate::Result<Vec<u8>> {
    let picture = RgbImage::from_fn(128, 96, |x, y| Rgb([x as u8 * 2, y as u8 * 2, (x ^ y) as u8]));
    let png = encode(&picture.into(), ImageOutputFormat::Png)?;
    let thumbnail = image::load_from_memory(&png)?.resize(width.parse()?, 96, FilterType::Triangle);
    Ok([png, encode(&thumbnail, ImageOutputFormat::Jpeg(80))?].concat())
}

fn encode(picture: &DynamicImage, format: ImageOutputFormat) -> crate::Result<Vec<u8>> {
    let mut file = Cursor::new(Vec::new());
    picture.write_to(&mut file, format)?;
    Ok(file.into_inner())
}
