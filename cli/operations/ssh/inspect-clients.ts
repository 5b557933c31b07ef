import { posix } from 'node:path';
import { base58 } from '../../../chains/shared/keys/base58.ts';
import { getProgramName } from '../../../chains/shared/node/client-search.ts';
import {
  findNamedHome,
  findOverride,
  listUsualHomes,
  toRpcUrl,
} from '../../../chains/cometbft/node/node-home.ts';
import { listFlagValues } from '../../../chains/interface/node/launch.ts';
import { isNeard } from '../../../chains/near/node/layout.ts';
import { isNode, nodeFlags } from '../../../chains/polkadot/node/layout.ts';
import {
  findFiredancerFile,
  isAgave,
  isFiredancer,
} from '../../../chains/solana/node/start-settings.ts';
import type { ChainConfig } from '../../../core/config/config.ts';
import type { GuardSettings } from '../draft/guard-settings.ts';
import { ifDefaultApplies, ifKnown, listSettings, type UnitCommand } from './inspect-output.ts';
import type { ScriptQuery } from './inspect-script.ts';

/** How each chain's client is recognized among a machine's commands, and what it shows. */

export interface ClientFindings {
  readonly name: string;
  /** Its home or data folder. */
  readonly home?: string | undefined;
  /** Fields of `chain` in the guard's file. Those that are unknown are undefined. */
  readonly guard: GuardSettings;
  readonly feeRecipients?: string[] | undefined;
}

export interface ClientReader {
  readonly query: ScriptQuery;
  /** @returns undefined unless the command is a client for this chain. */
  readonly read: (
    command: UnitCommand,
    chain: ChainConfig,
    all: readonly UnitCommand[],
  ) => ClientFindings | undefined;
}

const findFlag = (command: UnitCommand, ...flags: string[]): string | undefined =>
  listFlagValues(command, flags).at(-1);

/** Takes a port or a listen address. */
export const toKnownUrl = (address: string | undefined): string | undefined => {
  const url = toRpcUrl(address ?? '');
  return url.startsWith('http://') ? url : undefined;
};

const inFolder = (folder: string, file: string): string => posix.join(folder, file);

/** One machine may run nodes of several networks. */
const isOtherNetwork = (command: UnitCommand, genesis: string, chain: ChainConfig): boolean => {
  const chainId = ifKnown(listSettings(command, genesis, 'chain_id')[0]);
  return chainId !== undefined && chainId !== chain['chainId'];
};

const findCometbftHome = (command: UnitCommand): string | undefined => {
  const { environment, userHome, files } = command;
  const named = findNamedHome(command);
  const usual = listUsualHomes(command).map((name) => inFolder(userHome ?? '$', name));
  const candidates = named === undefined ? [environment['DAEMON_HOME'], ...usual] : [named];
  return candidates.find((home) => home && files.has(inFolder(home, 'config/config.toml')));
};

export const cometbft: ClientReader = {
  query: {
    options: ['home', 'rpc.laddr'],
    identifiers: ['chain_id', 'DAEMON_NAME'],
    words: ['start', 'node'],
    variables: ['DAEMON_NAME', '[A-Z0-9_-]+_HOME', 'CMTHOME', 'TMHOME', '[A-Z0-9_-]+_RPC_LADDR'],
    files: ['config/config.toml', 'config/genesis.json'],
  },
  read: (command, chain) => {
    const home = findCometbftHome(command);
    const isStart = command.args.some((arg) => ['start', 'node'].includes(arg));
    if (home === undefined || !isStart) return undefined;
    if (isOtherNetwork(command, inFolder(home, 'config/genesis.json'), chain)) return undefined;
    const [configured] = listSettings(command, inFolder(home, 'config/config.toml'), 'rpc.laddr');
    const address = findOverride(command, 'rpc.laddr') ?? ifDefaultApplies(command, configured);
    return {
      name: command.environment['DAEMON_NAME'] ?? getProgramName(command),
      home,
      guard: { rpc: toKnownUrl(address) },
    };
  },
};

export const near: ClientReader = {
  query: {
    options: ['home', 'rpc-addr'],
    identifiers: ['chain_id', 'account_id', 'public_key'],
    markers: ['boot-nodes'],
    words: ['run'],
    variables: ['NEAR_HOME'],
    files: ['config.json', 'genesis.json', 'validator_key.json'],
  },
  read: (command, chain) => {
    const { environment, userHome, files } = command;
    const home =
      findFlag(command, '--home') ?? environment['NEAR_HOME'] ?? inFolder(userHome ?? '$', '.near');
    const read = (file: string, name: string): string | undefined =>
      listSettings(command, inFolder(home, file), name)[0];
    // Any program with the subcommand `run` may share its user with neard.
    const isNamed = getProgramName(command).startsWith('near') || findFlag(command, '--home');
    if (!isNeard(command) || !isNamed || !files.has(inFolder(home, 'config.json')))
      return undefined;
    if (isOtherNetwork(command, inFolder(home, 'genesis.json'), chain)) return undefined;
    const configured = ifDefaultApplies(command, read('config.json', 'rpc.addr'));
    const isOwnKey = read('validator_key.json', 'account_id') === chain['accountId'];
    return {
      name: 'neard',
      home,
      guard: {
        home,
        rpc: toKnownUrl(findFlag(command, '--rpc-addr') ?? configured),
        publicKey: isOwnKey ? ifKnown(read('validator_key.json', 'public_key')) : undefined,
      },
    };
  },
};

export const polkadot: ClientReader = {
  query: { options: ['base-path', 'd', 'rpc-port'], markers: nodeFlags },
  read: (command) => {
    if (!isNode(command)) return undefined;
    const port = findFlag(command, '--rpc-port') ?? ifDefaultApplies(command, '9944');
    return {
      name: getProgramName(command),
      home: ifKnown(findFlag(command, '--base-path', '-d')),
      guard: { rpc: toKnownUrl(port) },
    };
  },
};

type SolanaSettings = Partial<
  Record<'client' | 'configFile' | 'ledger' | 'identity' | 'port', string | undefined>
>;

const readSolanaSettings = (command: UnitCommand): SolanaSettings | undefined => {
  if (isAgave(command)) {
    return {
      client: 'agave',
      ledger: findFlag(command, '--ledger', '-l'),
      identity: findFlag(command, '--identity', '-i'),
      port: findFlag(command, '--rpc-port'),
    };
  }
  const configFile = findFiredancerFile(command);
  const read = (...names: string[]): string | undefined =>
    listSettings(command, configFile, ...names)[0];
  const identity = read('consensus.identity_path', 'paths.identity_key');
  const isNamed = /^(fdctl|firedancer)/.test(getProgramName(command));
  if (!isFiredancer(command) || (!isNamed && identity === undefined)) return undefined;
  return {
    client: 'firedancer',
    configFile,
    ledger: read('ledger.path'),
    identity,
    port: read('rpc.port'),
  };
};

export const solana: ClientReader = {
  query: {
    options: [
      ...['identity', 'i', 'ledger', 'l', 'rpc-port', 'config'],
      ...['consensus.identity_path', 'paths.identity_key', 'ledger.path'],
    ],
    markers: ['vote-account', 'entrypoint'],
    words: ['run', 'set-identity', 'authorized-voter', 'exit', 'wait-for-restart-window'],
    variables: ['FIREDANCER_CONFIG_TOML'],
  },
  read: (command, chain) => {
    const settings = readSolanaSettings(command);
    if (!settings) return undefined;
    const { client, configFile, ledger, identity = '', port } = settings;
    const publicKey = command.keypairs.get(identity);
    const isSpare = publicKey !== undefined && base58(publicKey) !== chain['identity'];
    return {
      name: getProgramName(command),
      guard: {
        client,
        command: command.program === undefined ? undefined : [command.program],
        configFile: ifKnown(configFile),
        ledger: ifKnown(ledger),
        rpc: toKnownUrl(port),
        ...(isSpare && { spareKeypair: identity, spareIdentity: base58(publicKey) }),
      },
    };
  },
};
