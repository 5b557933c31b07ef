//! A validator made of agave's crates, for machines that allow fewer than the 1,000,000 open files
//! that `agave-validator` demands. The real program controls it through its admin socket.
//!
//!     agave-node genesis LEDGER TICKS_PER_SLOT TICK_MS (IDENTITY VOTER STAKE_IN_SOL)…
//!     agave-node truncate LEDGER SLOT
//!     STAKED_IDENTITY=ADDRESS LEADER=IDENTITY,VOTE_ACCOUNT agave-node FLAGS_OF_AGAVE_VALIDATOR…

mod cpu;
mod genesis;
mod truncate;
mod validator;
mod vote_log;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

fn main() -> Result<()> {
    agave_logger::setup_with_default(
        "warn,solana_core::cluster_slots_service=error,solana_core::validator=info",
    );
    match &std::env::args().collect::<Vec<_>>()[1..] {
        [command, ledger, ticks, tick_ms, validators @ ..] if command == "genesis" => {
            genesis::write(
                ledger.as_ref(),
                ticks.parse()?,
                tick_ms.parse()?,
                validators,
            )
        }
        [command, ledger, slot] if command == "truncate" => {
            truncate::after(ledger.as_ref(), slot.parse()?)
        }
        _ => validator::run(),
    }
}
