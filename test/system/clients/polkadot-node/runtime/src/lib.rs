#![no_std]

extern crate rococo_runtime;
