use crate::Result;
use solana_ledger::ancestor_iterator::AncestorIterator;
use solana_ledger::blockstore::{Blockstore, PurgeType};
use std::path::Path;

/// Makes `slot` the root and the last block, as the snapshot of a cluster restart does.
pub fn after(ledger: &Path, slot: u64) -> Result<()> {
    let blockstore = Blockstore::open(ledger)?;
    let roots: Vec<_> = AncestorIterator::new_inclusive(slot, &blockstore).collect();
    blockstore.set_roots(roots.iter())?;
    let last = blockstore.highest_slot()?.ok_or("the ledger is empty")?;
    blockstore.purge_from_next_slots(slot + 1, last);
    Ok(blockstore.purge_slots(slot + 1, last, PurgeType::Exact)?)
}
