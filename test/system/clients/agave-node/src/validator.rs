use crate::{Result, cpu, vote_log::VoteLog};
use agave_snapshots::snapshot_config::SnapshotConfig;
use agave_validator::{
    admin_rpc_service::{self, AdminRpcRequestMetadata},
    cli,
    commands::{FromClapArgMatches, run::args::RunArgs},
};
use agave_votor::vote_history_storage::FileVoteHistoryStorage;
use solana_accounts_db::utils::create_accounts_run_and_snapshot_dirs;
use solana_clap_utils::input_parsers::{keypairs_of, pubkey_of, value_of, values_of};
use solana_core::{
    consensus::tower_storage::FileTowerStorage,
    validator::{Validator, ValidatorConfig, ValidatorTpuConfig},
};
use solana_gossip::{cluster_info::NodeConfig, contact_info::ContactInfo, node::Node};
use solana_leader_schedule::{FixedSchedule, LeaderSchedule, SlotLeader};
use solana_net_utils::multihomed_sockets::BindIpAddrs;
use solana_pubkey::Pubkey;
use solana_signer::Signer;
use std::{
    net::{IpAddr, Ipv4Addr},
    num::NonZero,
    path::Path,
    sync::{Arc, RwLock},
    time::{Duration, SystemTime},
};

const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// The other ports follow the gossip port.
fn bind(identity: &Pubkey, address: IpAddr, gossip_port: u16) -> Result<Node> {
    let one = NonZero::<usize>::MIN;
    let config = NodeConfig {
        advertised_ip: address,
        bind_ip_addrs: BindIpAddrs::new(vec![address])?,
        gossip_port,
        port_range: (gossip_port + 1, gossip_port + 50),
        num_quic_endpoints: one,
        num_tvu_receive_sockets: one,
        num_tvu_retransmit_sockets: one,
        public_tpu_addr: None,
        public_tpu_forwards_addr: None,
        public_tvu_addr: None,
    };
    Ok(Node::new_with_external_ip(identity, config))
}

/// Agave's settings for tests, with everything on disk that a restart needs.
fn configure_storage(ledger: &Path) -> Result<ValidatorConfig> {
    let mut config = ValidatorConfig::default_for_test();
    let (accounts, snapshots) = create_accounts_run_and_snapshot_dirs(ledger.join("accounts"))?;
    config.account_paths = vec![accounts];
    config.account_snapshot_paths = vec![snapshots];
    // A snapshot does not load with a fixed schedule, so each start replays the whole ledger.
    config.snapshot_config = SnapshotConfig {
        bank_snapshots_dir: ledger.join("snapshots"),
        full_snapshot_archives_dir: ledger.into(),
        incremental_snapshot_archives_dir: ledger.into(),
        ..SnapshotConfig::new_disabled()
    };
    std::fs::create_dir_all(&config.snapshot_config.bank_snapshots_dir)?;
    config.tower_storage = Arc::new(VoteLog {
        towers: FileTowerStorage::new(ledger.into()),
        staked_identity: std::env::var("STAKED_IDENTITY")?.parse()?,
    });
    config.vote_history_storage = Arc::new(FileVoteHistoryStorage::new(ledger.into()));
    Ok(config)
}

/// One node leads every slot, so that a slot without a vote is never one without a block.
fn read_schedule() -> Result<FixedSchedule> {
    let leader = std::env::var("LEADER")?;
    let (id, vote_address) = leader.split_once(',').ok_or("LEADER has no comma")?;
    let leaders = vec![SlotLeader {
        id: id.parse()?,
        vote_address: vote_address.parse()?,
    }];
    let schedule = LeaderSchedule::new_from_schedule(leaders, 8192.try_into()?);
    Ok(FixedSchedule {
        leader_schedule: Arc::new(schedule),
    })
}

pub fn run() -> Result<()> {
    println!("started");
    cpu::slow_polling()?;
    let defaults = cli::DefaultArgs::new();
    let flags = cli::app("test", &defaults).get_matches();
    let args = RunArgs::from_clap_arg_match(&flags)?;
    let identity = args.identity_keypair;
    let rpc_port: u16 = value_of(&flags, "rpc_port").ok_or("no --rpc-port")?;
    let gossip_port = value_of(&flags, "gossip_port").ok_or("no --gossip-port")?;
    let address = value_of(&flags, "bind_address").ok_or("no --bind-address")?;
    let vote_account = pubkey_of(&flags, "vote_account").ok_or("no --vote-account")?;
    let voters = keypairs_of(&flags, "authorized_voter_keypairs")
        .unwrap_or_else(|| vec![identity.insecure_clone()]);

    let mut config = configure_storage(&args.ledger_path)?;
    config.rpc_addrs = Some(((LOOPBACK, rpc_port).into(), (LOOPBACK, rpc_port + 1).into()));
    config.rpc_config = args.json_rpc_config;
    config.fixed_leader_schedule = Some(read_schedule()?);
    config.new_hard_forks = values_of(&flags, "hard_forks");
    config.wait_for_supermajority = value_of(&flags, "wait_for_supermajority");
    config.require_tower = flags.is_present("require_tower");
    config.no_wait_for_vote_to_start_leader = flags.is_present("no_wait_for_vote_to_start_leader");

    let admin = AdminRpcRequestMetadata {
        authorized_voter_keypairs: Arc::new(RwLock::new(
            voters.into_iter().map(Arc::new).collect(),
        )),
        post_init: Arc::default(),
        rpc_addr: Some((LOOPBACK, rpc_port).into()),
        rpc_to_plugin_manager_sender: None,
        staked_nodes_overrides: Arc::default(),
        start_progress: Arc::default(),
        start_time: SystemTime::now(),
        tower_storage: config.tower_storage.clone(),
        validator_exit: config.validator_exit.clone(),
        validator_exit_backpressure: Default::default(),
        vote_history_storage: config.vote_history_storage.clone(),
    };
    admin_rpc_service::run(&args.ledger_path, admin.clone());

    let validator = Validator::new(
        bind(&identity.pubkey(), address, gossip_port)?,
        Arc::new(identity),
        &args.ledger_path,
        &vote_account,
        admin.authorized_voter_keypairs,
        args.entrypoints
            .iter()
            .map(ContactInfo::new_gossip_entry_point)
            .collect(),
        &config,
        None,
        admin.start_progress,
        args.socket_addr_space,
        ValidatorTpuConfig::new_for_tests(),
        admin.post_init,
        None,
    )?;
    // A new thread sets its own name.
    std::thread::sleep(Duration::from_secs(2));
    cpu::idle_scheduler()?;
    validator.join();
    Ok(())
}
