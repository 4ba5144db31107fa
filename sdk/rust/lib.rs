#![doc = include_str!("README.md")]

// The macros name this module, because a project can also have a copy of it.
#[doc(hidden)]
pub mod cocache;

#[doc(inline)]
pub use crate::cocache::*;
