//! Agave expects a machine of its own. These settings let three nodes share two cores.

use crate::Result;
use std::{fs, process::Command};

/// Several threads poll every millisecond. Call it before they start, so that they inherit it.
pub fn slow_polling() -> Result<()> {
    Ok(fs::write("/proc/self/timerslack_ns", "5000000")?)
}

/// A leader's transaction scheduler spins. Votes do not pass through it.
pub fn idle_scheduler() -> Result<()> {
    for thread in fs::read_dir("/proc/self/task")?.flatten() {
        let name = fs::read_to_string(thread.path().join("comm")).unwrap_or_default();
        if name.trim() == "solBnkTxSched" {
            Command::new("chrt")
                .args(["--idle", "--pid", "0"])
                .arg(thread.file_name())
                .status()?;
        }
    }
    Ok(())
}
