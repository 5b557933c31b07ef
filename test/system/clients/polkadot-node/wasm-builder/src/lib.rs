//! Leaves out the runtime of `polkadot benchmark storage`, whose builder would compile Binaryen.

use std::{env, fs, path::Path};

pub struct WasmBuilder;

impl WasmBuilder {
    pub fn new() -> Self {
        Self
    }

    pub fn with_current_project(self) -> Self {
        self
    }

    pub fn export_heap_base(self) -> Self {
        self
    }

    pub fn import_memory(self) -> Self {
        self
    }

    pub fn disable_runtime_version_section_check(self) -> Self {
        self
    }

    pub fn build(self) {
        let file = Path::new(&env::var("OUT_DIR").unwrap()).join("wasm_binary.rs");
        fs::write(file, "pub const WASM_BINARY: Option<&[u8]> = None;").unwrap();
    }
}
