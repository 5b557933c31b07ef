import { isSameFile } from '../../../adapters/os/client-files.ts';
import { listFlagValues, type Obstacle } from '../../interface/node/launch.ts';
import type { SolanaNode } from '../config.ts';
import type { Setting, StartSettings } from './start-settings.ts';

/** What would keep the validator from starting or voting once its keys have moved. */

const describe = ({ name, values }: Setting): string =>
  `${name} is ${values.join(', ') || 'not set'}`;

/** @param willMove whether the hand-over moves this file on this machine. */
export const listStartObstacles = (
  { client, identity, voters, voteAccount, ledger, forbidden }: StartSettings,
  node: SolanaNode,
  willMove: (file: string) => boolean,
): Obstacle[] => {
  const obstacles: Obstacle[] = [];
  const add = (cause: string, fix: string): void => void obstacles.push({ cause, fix });
  const differsFrom = (expected: string, { values }: Setting): boolean =>
    values.some((path) => !isSameFile(client.locate(path) ?? path, expected));
  const moves = (path: string): boolean => willMove(client.locate(path) ?? '');

  if (identity.values.length === 0 || differsFrom(node.spareKeypair, identity)) {
    add(
      `${describe(identity)}, but must be the spare keypair`,
      `Set ${identity.name} to ${node.spareKeypair}.`,
    );
  }
  if (node.client === 'agave' && voters.values.length > 0) {
    add(`${describe(voters)}, but only the guard may add a voter`, `Remove every ${voters.name}.`);
  }
  if (node.client === 'firedancer' && (voters.values.length === 0 || voters.values.some(moves))) {
    add(
      `${describe(voters)}, but Firedancer needs a voter whose file stays on this machine`,
      `Authorize a voter other than the identity, and list only its keypair as ${voters.name}.`,
    );
  }
  const useAddress = `Set ${voteAccount.name} to the vote account's address.`;
  if (voteAccount.values.length === 0) {
    add(`${describe(voteAccount)}, so the validator would not vote`, useAddress);
  }
  if (voteAccount.values.some(moves)) {
    add(`${describe(voteAccount)}, which the hand-over moves`, useAddress);
  }
  if (differsFrom(node.ledger, ledger)) {
    add(
      `${describe(ledger)}, but chain.ledger in the guard's file is ${node.ledger}`,
      `Make ${ledger.name} and chain.ledger name the same folder.`,
    );
  }
  const tower = { name: '--tower', values: listFlagValues(client, ['--tower']) };
  if (differsFrom(node.ledger, tower)) {
    add(`${describe(tower)}, but the guard keeps the tower in ${node.ledger}`, 'Remove --tower.');
  }
  for (const [name, reason] of forbidden) add(`${name} is set, but ${reason}`, `Remove ${name}.`);

  // Forks of agave have further keys, such as Jito's for its relayer.
  const keyFlags = client.args.flatMap((arg) => /^--[\w-]*keypair[\w-]*/.exec(arg) ?? []);
  for (const name of keyFlags) {
    const values = listFlagValues(client, [name]).filter(moves);
    if (values.length === 0) continue;
    add(
      `${describe({ name, values })}, which the hand-over moves`,
      `Give ${name} another keypair.`,
    );
  }
  return obstacles;
};
