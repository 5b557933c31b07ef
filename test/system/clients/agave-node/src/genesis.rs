use crate::Result;
use agave_feature_set as features;
use solana_keypair::{Keypair, read_keypair_file};
use solana_ledger::blockstore::create_new_ledger;
use solana_runtime::genesis_utils::{
    ValidatorVoteKeypairs, create_genesis_config_with_vote_accounts, deactivate_features,
};
use std::path::Path;

const SOL: u64 = 1_000_000_000;

/// Each vote account has the address of its voter.
pub fn write(
    ledger: &Path,
    ticks_per_slot: u64,
    tick_ms: u64,
    validators: &[String],
) -> Result<()> {
    let mut keys = Vec::new();
    let mut stakes = Vec::new();
    for [identity, voter, stake] in validators.as_chunks().0 {
        let (identity, voter) = (read_keypair_file(identity)?, read_keypair_file(voter)?);
        keys.push(ValidatorVoteKeypairs::new(identity, voter, Keypair::new()));
        stakes.push(stake.parse::<u64>()? * SOL);
    }
    let mut genesis = create_genesis_config_with_vote_accounts(SOL, &keys, stakes).genesis_config;
    for key in &keys {
        let identity = solana_signer::Signer::pubkey(&key.node_keypair);
        genesis.accounts.entry(identity).or_default().lamports = 100 * SOL;
    }
    genesis.ticks_per_slot = ticks_per_slot;
    let shorter_slots = vec![
        features::reduce_slot_time_to_350ms::id(),
        features::reduce_slot_time_to_300ms::id(),
        features::reduce_slot_time_to_250ms::id(),
        features::reduce_slot_time_to_200ms::id(),
    ];
    deactivate_features(&mut genesis, &shorter_slots);
    // Each tick costs a batch of shreds, so a slot of 400 ms may consist of fewer and longer ones.
    genesis.poh_config.target_tick_duration = std::time::Duration::from_millis(tick_ms);
    create_new_ledger(ledger, &genesis, u64::MAX, Default::default())?;
    Ok(())
}
