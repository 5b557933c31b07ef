import type { RunProgram } from '../node.ts';
import type { SolanaNode } from './config.ts';
import type { SolanaConsensus } from './saved-votes.ts';

/**
 * The admin commands of Agave and Firedancer. Each has a timeout, and returns true only on exit
 * code 0.
 */

export interface EarlierVotes {
  readonly consensus: SolanaConsensus;
  /**
   * True if the ledger has the saved votes. Otherwise the chain has passed the starting watermark.
   */
  readonly isSaved: boolean;
}

export interface Client {
  /** Removes the authorized voters (Agave), then switches to the spare identity. */
  toSpare(timeoutMs: number): Promise<boolean>;
  addVoter(key: Buffer, timeoutMs: number): Promise<boolean>;
  toStaked(
    key: Buffer,
    options: { earlierVotes: EarlierVotes; timeoutMs: number },
  ): Promise<boolean>;
}

const towerFlags = ({ consensus, isSaved }: EarlierVotes): string[] =>
  consensus === 'tower' && isSaved ? ['--require-tower'] : [];
const historyFlags = ({ consensus, isSaved }: EarlierVotes): string[] =>
  consensus === 'alpenglow' && !isSaved ? ['--do-not-require-vote-history'] : [];

const agave = ({ command, ledger, spareKeypair }: SolanaNode, run: RunProgram): Client => {
  const runAdmin = async (
    args: readonly string[],
    timeoutMs: number,
    input?: Buffer,
  ): Promise<boolean> =>
    (await run([...command, '-l', ledger, ...args], { timeoutMs, ...(input ? { input } : {}) }))
      .exitCode === 0;
  return {
    toSpare: async (timeoutMs) => {
      // Without a voter, no vote is signed, even by a replay thread that has already read the old
      // identity.
      const voters = await runAdmin(['authorized-voter', 'remove-all'], timeoutMs / 2);
      const identity = await runAdmin(['set-identity', spareKeypair], timeoutMs / 2);
      return voters && identity;
    },
    // Adding a voter that is already present fails, so remove all first.
    addVoter: async (key, timeoutMs) =>
      (await runAdmin(['authorized-voter', 'remove-all'], timeoutMs / 2)) &&
      runAdmin(['authorized-voter', 'add'], timeoutMs / 2, key),
    toStaked: (key, { earlierVotes, timeoutMs }) =>
      runAdmin(
        ['set-identity', ...towerFlags(earlierVotes), ...historyFlags(earlierVotes)],
        timeoutMs,
        key,
      ),
  };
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
      (await setIdentity([...towerFlags(earlierVotes), '-'], timeoutMs / 2, key)) ||
      setIdentity([...towerFlags(earlierVotes), '--force', '-'], timeoutMs / 2, key),
  };
};

export const createClient = (node: SolanaNode, run: RunProgram): Client =>
  node.client === 'agave' ? agave(node, run) : firedancer(node, run);
