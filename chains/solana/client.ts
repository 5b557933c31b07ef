import type { RunProgram } from '../node.ts';
import type { SolanaNode } from './config.ts';
import type { SolanaConsensus } from './saved-votes.ts';

/**
 * The commands of the two clients. Every one of them is bounded; true only when it ended with 0.
 */

export interface EarlierVotes {
  readonly consensus: SolanaConsensus;
  /** The ledger has the saved votes. Otherwise the floor has passed. */
  readonly isSaved: boolean;
}

export interface Client {
  /** Takes the voters away (Agave), then the staked identity. */
  toSpare(timeoutMs: number): Promise<boolean>;
  addVoter(key: Buffer, timeoutMs: number): Promise<boolean>;
  toStaked(key: Buffer, of: { remembered: EarlierVotes; timeoutMs: number }): Promise<boolean>;
}

const tower = ({ consensus, isSaved }: EarlierVotes): string[] =>
  consensus === 'tower' && isSaved ? ['--require-tower'] : [];
const history = ({ consensus, isSaved }: EarlierVotes): string[] =>
  consensus === 'alpenglow' && !isSaved ? ['--do-not-require-vote-history'] : [];

const agave = ({ command, ledger, spareKeypair }: SolanaNode, run: RunProgram): Client => {
  const ask = async (
    args: readonly string[],
    timeoutMs: number,
    input?: Buffer,
  ): Promise<boolean> =>
    (await run([...command, '-l', ledger, ...args], { timeoutMs, ...(input ? { input } : {}) }))
      .exitCode === 0;
  return {
    toSpare: async (timeoutMs) => {
      // Without a voter no vote is signed, even by a replay that has read the old identity already.
      const voters = await ask(['authorized-voter', 'remove-all'], timeoutMs / 2);
      const identity = await ask(['set-identity', spareKeypair], timeoutMs / 2);
      return voters && identity;
    },
    // One that is there already is refused.
    addVoter: async (key, timeoutMs) =>
      (await ask(['authorized-voter', 'remove-all'], timeoutMs / 2)) &&
      ask(['authorized-voter', 'add'], timeoutMs / 2, key),
    toStaked: (key, { remembered, timeoutMs }) =>
      ask(['set-identity', ...tower(remembered), ...history(remembered)], timeoutMs, key),
  };
};

const firedancer = ({ command, configFile, spareKeypair }: SolanaNode, run: RunProgram): Client => {
  const set = async (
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
    // A change that was cut off leaves a lock behind, which only --force takes.
    toSpare: async (timeoutMs) =>
      (await set([spareKeypair], timeoutMs / 2)) || set([spareKeypair, '--force'], timeoutMs / 2),
    // Its voters stand in its configuration file.
    addVoter: async () => true,
    toStaked: async (key, { remembered, timeoutMs }) =>
      (await set([...tower(remembered), '-'], timeoutMs / 2, key)) ||
      set([...tower(remembered), '--force', '-'], timeoutMs / 2, key),
  };
};

export const clientOf = (node: SolanaNode, run: RunProgram): Client =>
  node.client === 'agave' ? agave(node, run) : firedancer(node, run);
