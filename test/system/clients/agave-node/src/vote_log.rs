use solana_core::consensus::{
    Result, Tower,
    tower_storage::{FileTowerStorage, SavedTowerVersions, TowerStorage},
};
use solana_pubkey::Pubkey;

/// Prints each vote, even one that never lands: agave stores the tower before it sends a vote.
pub struct VoteLog {
    pub towers: FileTowerStorage,
    pub staked_identity: Pubkey,
}

impl TowerStorage for VoteLog {
    fn load(&self, identity: &Pubkey) -> Result<Tower> {
        self.towers.load(identity)
    }

    fn store(&self, tower: &SavedTowerVersions) -> Result<()> {
        self.towers.store(tower)?;
        if let Some(slot) = self.load(&self.staked_identity)?.last_voted_slot() {
            let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
            println!("signed {slot}@{}", now.as_millis());
        }
        Ok(())
    }
}
