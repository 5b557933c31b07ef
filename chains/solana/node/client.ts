import { accessSync, constants, existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { RunProgram } from '../../shared/node/node.ts';
import type { SolanaNode } from '../config.ts';
import type { SolanaConsensus } from '../protocol/node-rpc.ts';
import { readFiredancerAccess } from './start-settings.ts';

/**
 * The admin commands of Agave and Firedancer. Each has a timeout, and succeeds only on exit code 0.
 */

export interface EarlierVotes {
  readonly consensus: SolanaConsensus;
  /**
   * True if the ledger has the saved votes. Otherwise the chain has passed the starting watermark.
   */
  readonly isSaved: boolean;
}

export interface Client {
  /**
   * Agave only. It votes once more after `set-identity`, but begins no vote after this call, which
   * takes the lock under which a vote gets its voter.
   */
  removeVoters?(timeoutMs: number): Promise<boolean>;
  toSpare(timeoutMs: number): Promise<boolean>;
  addVoter(key: Buffer, timeoutMs: number): Promise<boolean>;
  toStaked(
    key: Buffer,
    options: { earlierVotes: EarlierVotes; timeoutMs: number },
  ): Promise<boolean>;
  /**
   * Makes an admin call that changes nothing. Resolves with null, or with the reason why it failed.
   * Like `set-identity`, it fails until the validator has finished its start.
   */
  rehearse(timeoutMs: number): Promise<string | null>;
}

const maxOutputLength = 300;

const findFailure = async (
  run: RunProgram,
  argv: readonly string[],
  timeoutMs: number,
): Promise<string | null> => {
  const { exitCode, stdout } = await run(argv, { timeoutMs });
  if (exitCode === 0) return null;
  const outcome = exitCode === 127 ? 'did not start or timed out' : `exited with ${exitCode}`;
  const output = stdout
    .replaceAll(/[^!-~]+/g, ' ')
    .trim()
    .slice(-maxOutputLength);
  return `${argv.join(' ')} ${outcome}${output === '' ? '' : `: ${output}`}`;
};

const toVoteFlags = ({ consensus, isSaved }: EarlierVotes): string[] => {
  if (consensus === 'tower') return isSaved ? ['--require-tower'] : [];
  return isSaved ? [] : ['--do-not-require-vote-history'];
};

const agave = ({ command, ledger, spareKeypair }: SolanaNode, run: RunProgram): Client => {
  const runAdmin = async (
    args: readonly string[],
    timeoutMs: number,
    input?: Buffer,
  ): Promise<boolean> =>
    (await run([...command, '-l', ledger, ...args], { timeoutMs, ...(input ? { input } : {}) }))
      .exitCode === 0;
  const removeVoters = (timeoutMs: number): Promise<boolean> =>
    runAdmin(['authorized-voter', 'remove-all'], timeoutMs);
  return {
    removeVoters,
    toSpare: (timeoutMs) => runAdmin(['set-identity', spareKeypair], timeoutMs),
    addVoter: async (key, timeoutMs) => {
      const add = (): Promise<boolean> => runAdmin(['authorized-voter', 'add'], timeoutMs / 3, key);
      // Adding a voter that is already present fails.
      return (await add()) || ((await removeVoters(timeoutMs / 3)) && add());
    },
    toStaked: (key, { earlierVotes, timeoutMs }) =>
      runAdmin(['set-identity', ...toVoteFlags(earlierVotes)], timeoutMs, key),
    rehearse: (timeoutMs) =>
      findFailure(run, [...command, '-l', ledger, 'contact-info'], timeoutMs),
  };
};

/** Why `set-identity` would fail although `get-identity`, which only reads, works. */
const findSwitchFailure = (command: readonly string[], configFile: string): string | null => {
  if (basename(command[0] ?? '') === 'firedancer') {
    return 'the program firedancer cannot be told to load a tower; only fdctl is supported';
  }
  try {
    const { sharedMemory } = readFiredancerAccess(configFile);
    const mounts = ['.huge', '.gigantic'].map((name) => join(sharedMemory, name));
    for (const mount of mounts.filter(existsSync)) accessSync(mount, constants.W_OK);
    return null;
  } catch (error) {
    return `fdctl could not write to its shared memory (${(error as Error).message}); install the guard again`;
  }
};

const firedancer = ({ command, configFile, spareKeypair }: SolanaNode, run: RunProgram): Client => {
  const setIdentity = async (
    args: readonly string[],
    timeoutMs: number,
    input?: Buffer,
  ): Promise<boolean> =>
    (
      await run([...command, 'set-identity', '--config', configFile ?? '', ...args], {
        timeoutMs,
        ...(input ? { input } : {}),
      })
    ).exitCode === 0;
  return {
    // An interrupted switch leaves a lock behind, which only --force overrides.
    toSpare: async (timeoutMs) =>
      (await setIdentity([spareKeypair], timeoutMs / 2)) ||
      setIdentity([spareKeypair, '--force'], timeoutMs / 2),
    // Firedancer reads its voters from its configuration file.
    addVoter: async () => true,
    toStaked: async (key, { earlierVotes, timeoutMs }) =>
      (await setIdentity([...toVoteFlags(earlierVotes), '-'], timeoutMs / 2, key)) ||
      setIdentity([...toVoteFlags(earlierVotes), '--force', '-'], timeoutMs / 2, key),
    rehearse: async (timeoutMs) =>
      (await findFailure(
        run,
        [...command, 'get-identity', '--config', configFile ?? ''],
        timeoutMs,
      )) ?? findSwitchFailure(command, configFile ?? ''),
  };
};

export const createClient = (node: SolanaNode, run: RunProgram): Client =>
  node.client === 'agave' ? agave(node, run) : firedancer(node, run);
