//! Makes a reference of a case's function `load`. The arguments are the origin's URL and a key.
mod case;

use std::io::{Read, Write};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

fn main() -> Result<()> {
    let key = std::env::args().nth(2).ok_or("the key is missing")?;
    let mut stdout = std::io::stdout();
    stdout.write_all(&case::load(&key)?)?;
    Ok(stdout.flush()?)
}

/// Returns the body that the origin has at a path. With HTTP/1.0, a body ends with its connection.
#[allow(dead_code)]
fn get(path: &str) -> Result<Vec<u8>> {
    let origin = std::env::args().nth(1).ok_or("the origin is missing")?;
    let host = origin.trim_start_matches("http://");
    let mut connection = std::net::TcpStream::connect(host)?;
    write!(connection, "GET {path} HTTP/1.0\r\nHost: {host}\r\n\r\n")?;
    let mut response = Vec::new();
    connection.read_to_end(&mut response)?;
    match response.windows(4).position(|bytes| bytes == b"\r\n\r\n") {
        Some(end) if response.starts_with(b"HTTP/1.0 200 ") => Ok(response.split_off(end + 4)),
        _ => Err(format!("the origin answered {}", String::from_utf8_lossy(&response)).into()),
    }
}
