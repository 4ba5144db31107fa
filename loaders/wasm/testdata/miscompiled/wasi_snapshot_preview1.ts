// This file's name is the module from which the function is imported.
export declare function fd_write(fd: i32, vectors: usize, count: i32, written: usize): i32
