//! Uses of the SDK without the feature display-errors, which a more general conversion could break.
use crate::cocache::{self, Error, Request, Response};
use std::fmt::{self, Display, Formatter};
use std::sync::Mutex;
use std::time::Duration;

#[derive(Debug)]
pub struct Outage;

impl Display for Outage {
    fn fmt(&self, f: &mut Formatter) -> fmt::Result {
        f.write_str("outage")
    }
}

impl From<Outage> for Error {
    fn from(outage: Outage) -> Error {
        cocache::retry(outage.to_string(), Duration::ZERO)
    }
}

pub struct Endpoint(String);

impl<'a> From<&'a Endpoint> for Request<'a> {
    fn from(endpoint: &'a Endpoint) -> Request<'a> {
        endpoint.0.as_str().into()
    }
}

pub fn send<'a>(request: impl Into<Request<'a>>) -> Result<Response, Error> {
    Ok(cocache::fetch(request).map_err(|_| Outage)?)
}

/// The error of `lock` borrows the mutex, and is not `Send`.
pub fn send_locked(endpoint: &Mutex<Endpoint>) -> Result<Response, Error> {
    send(&*endpoint.lock()?)
}
