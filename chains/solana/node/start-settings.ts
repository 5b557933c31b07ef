import { dirname } from 'node:path';
import { parse, TomlError } from 'smol-toml';
import * as z from 'zod';
import { readClientFile } from '../../../adapters/os/client-files.ts';
import type { AdminAccess } from '../../interface/node/client-check.ts';
import { getProgramName } from '../../shared/node/client-search.ts';
import { listFlagValues, type Invocation } from '../../interface/node/launch.ts';

/** The settings of agave and Firedancer that concern a key, the tower, the RPC or admin commands. */

export interface Setting {
  /** As the operator finds it: a flag, or a key and its file. */
  readonly name: string;
  readonly values: readonly string[];
}

export interface StartSettings {
  readonly client: Invocation;
  readonly identity: Setting;
  readonly voters: Setting;
  readonly voteAccount: Setting;
  readonly ledger: Setting;
  readonly rpcPort: string | undefined;
  /** The settings that are on, but must not be, each with the reason. */
  readonly forbidden: readonly (readonly [name: string, reason: string])[];
}

const noTower = 'the spare identity has no tower, so the validator would not start';
const forbiddenFlags = Object.entries({
  '--require-tower': noTower,
  '--check-vote-account': 'that check fails under the spare identity',
  '--no-voting': 'the validator would not vote as the holder',
  '--etcd-endpoint': 'the guard moves only a tower that is in a file',
});
const adminCommands =
  /^(set-[a-z-]+|authorized-voter|exit|monitor|contact-info|wait-for-restart-window|plugin|repair-[a-z-]+|staked-nodes-overrides)$/;

export const isAgave = (invocation: Invocation): boolean => {
  const has = (...flags: string[]): boolean => listFlagValues(invocation, flags).length > 0;
  if (invocation.args.some((arg) => adminCommands.test(arg))) return false;
  return (
    /^(agave|solana|jito)-validator/.test(getProgramName(invocation)) ||
    (has('--identity', '-i') && has('--ledger', '--vote-account', '--entrypoint'))
  );
};

/** Agave requires `--identity`. Unlike the `solana` command, it has no default keypair. */
export const readAgaveSettings = (client: Invocation): StartSettings => {
  const read = (name: string, ...aliases: string[]): Setting => ({
    name,
    values: listFlagValues(client, [name, ...aliases]),
  });
  return {
    client,
    identity: read('--identity', '-i'),
    voters: read('--authorized-voter'),
    voteAccount: read('--vote-account'),
    ledger: { name: '--ledger', values: [read('--ledger', '-l').values.at(-1) ?? 'ledger'] },
    rpcPort: read('--rpc-port').values.at(-1),
    forbidden: forbiddenFlags.filter(([flag]) => read(flag).values.length > 0),
  };
};

export const findFiredancerFile = (client: Invocation): string | undefined =>
  listFlagValues(client, ['--config']).at(-1) ?? client.environment['FIREDANCER_CONFIG_TOML'];

export const isFiredancer = (invocation: Invocation): boolean =>
  invocation.args.includes('run') && findFiredancerFile(invocation) !== undefined;

const path = z.string().default('');
const pathList = z.array(z.string()).default([]);
/** `fdctl` has its keys under `[consensus]`, and the full `firedancer` under `[paths]`. */
const firedancerFile = z.object({
  name: z.string().default('fd1'),
  user: z.string().default(''),
  scratch_directory: path,
  hugetlbfs: z.object({ mount_path: z.string().default('/mnt/.fd') }).prefault({}),
  log: z.object({ path }).prefault({}),
  ledger: z.object({ path, require_tower: z.boolean().default(false) }).prefault({}),
  rpc: z.object({ port: z.coerce.string().optional() }).prefault({}),
  consensus: z
    .object({ identity_path: path, vote_account_path: path, authorized_voter_paths: pathList })
    .prefault({}),
  paths: z
    .object({
      base: path,
      identity_key: path,
      vote_account: path,
      authorized_voter_paths: pathList,
    })
    .optional(),
});

const readFiredancerFile = (file: string): z.infer<typeof firedancerFile> => {
  const text = readClientFile(file);
  if (text === null) throw new Error(`${file} is missing`);
  let place: string | undefined;
  try {
    const { data, error } = firedancerFile.safeParse(parse(text, { integersAsBigInt: true }));
    if (data) return data;
    place = error.issues[0]?.path.join('.');
  } catch (error) {
    // Its message quotes the file, which may hold a password.
    if (!(error instanceof TomlError)) throw error;
    place = `line ${error.line}`;
  }
  throw new Error(`${file} is invalid at ${place}`);
};

/**
 * Every `fdctl` command appends to the validator's log, and asks netlink for the default route.
 * `set-identity` then writes to the validator's shared memory.
 */
export const readFiredancerAccess = (file: string): AdminAccess & { sharedMemory: string } => {
  const { name, user, hugetlbfs, log } = readFiredancerFile(file);
  // Rotation replaces the file, so its folder must be writable. The guard has its own /tmp.
  const logFolder = dirname(log.path.replace('{user}', user).replace('{name}', name));
  const hasLogFolder = /^\/(?!(tmp|var\/tmp|dev)?$)/.test(logFolder);
  return {
    user: user || undefined,
    sharedMemory: hugetlbfs.mount_path,
    writes: [hugetlbfs.mount_path, ...(hasLogFolder ? [logFolder] : [])],
    addressFamilies: ['AF_NETLINK'],
  };
};

export const readFiredancerSettings = (client: Invocation, file: string): StartSettings => {
  const {
    name,
    user,
    scratch_directory: scratch,
    ledger,
    rpc,
    consensus,
    paths,
  } = readFiredancerFile(file);
  const { SUDO_USER, USER } = client.environment;
  const userName = user || (SUDO_USER ?? USER ?? '$USER');
  const base = paths?.base || scratch || '/home/{user}/.firedancer/{name}';
  const toSetting = (key: string, ...values: string[]): Setting => ({
    name: `${key} in ${file}`,
    values: values
      .filter((value) => value !== '')
      .map((value) => value.replace('{user}', () => userName).replace('{name}', name)),
  });
  const defaultIdentity = `${base}/identity.json`;
  return {
    client,
    identity: paths
      ? toSetting('identity_key', paths.identity_key || defaultIdentity)
      : toSetting('identity_path', consensus.identity_path || defaultIdentity),
    voters: toSetting('authorized_voter_paths', ...(paths ?? consensus).authorized_voter_paths),
    voteAccount: paths
      ? toSetting('vote_account', paths.vote_account)
      : toSetting('vote_account_path', consensus.vote_account_path),
    ledger: toSetting('[ledger] path', paths ? '' : ledger.path || `${base}/ledger`),
    rpcPort: rpc.port,
    forbidden: ledger.require_tower ? [[`require_tower in ${file}`, noTower]] : [],
  };
};
