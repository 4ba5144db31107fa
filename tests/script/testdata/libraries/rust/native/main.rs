#[path = "../describe.rs"]
mod describe;

fn main() {
    println!("{}", describe::describe(&std::env::args().nth(1).unwrap()).unwrap());
}
