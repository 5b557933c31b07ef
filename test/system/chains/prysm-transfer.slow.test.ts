import { execFileSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, test } from 'vitest';
import { readCarriedWatermark } from '../../../chains/ethereum/node/carried-state.ts';
import { toHistory } from '../../../chains/ethereum/protocol/eip3076.ts';
import { writeInterchange } from '../../../chains/ethereum/keys/interchange.ts';
import { transfer } from '../../../chains/ethereum/node/transfer.ts';
import type { TransferContext } from '../../../chains/interface/node/transfer.ts';
import { chainRoot, folder, publicKeys, useEthereumFolder } from '../../support/chains/ethereum.ts';
import { makeInvocation, makeLaunch } from '../../support/guard/launch.ts';
import {
  atEpoch,
  carryTwice,
  makeTransferContext,
  signerNode,
  writeExport,
} from '../../support/chains/transfer.ts';
import { installEthereum } from '../ethereum/prysm/install.ts';

/** The sign state's way out of the real Prysm's database, and back into it. */

useEthereumFolder();

let validator: string;
beforeAll(async () => {
  ({ validator } = await installEthereum(console.log));
}, 1_800_000);

let data: string;
let database: string;
let context: TransferContext;
beforeEach(() => {
  data = join(folder, 'disk');
  database = join(data, 'validator.db');
  mkdirSync(data, 0o700);
  // Prysm's own commands find no database through a link.
  symlinkSync(data, join(folder, 'data'));
  const args = [validator, '--accept-terms-of-use', `--datadir=${folder}/data`];
  const next = [makeInvocation(args, { userHome: folder })];
  context = makeTransferContext(folder, signerNode, makeLaunch({ next }));
});

const runPrysm = (...args: string[]): void => {
  const common = ['--accept-terms-of-use', `--datadir=${data}`];
  execFileSync(validator, ['slashing-protection-history', ...args, ...common], { stdio: 'ignore' });
};
const importFile = (file: string): void => {
  writeFileSync(database, '', { flag: 'a', mode: 0o600 });
  runPrysm('import', `--slashing-protection-json-file=${file}`);
};
const writeState = (epoch: number, keys: readonly string[] = publicKeys): string =>
  writeExport(join(folder, 'state.json'), atEpoch(epoch), { keys });
const carry = async () => {
  await carryTwice(transfer, context);
  return readCarriedWatermark(context.config.paths.stateDir);
};
const restore = (stateFile: string) =>
  transfer.restore(
    { ...context, stateFile },
    { planned: undefined, wasEnrolled: true, signed: null },
  );

test('the live database is carried, although Prysm would export a backup beside it', async () => {
  importFile(writeState(5));
  const backup = readFileSync(database);
  importFile(writeState(9));
  mkdirSync(join(data, 'backup'));
  writeFileSync(join(data, 'backup', 'validator.db'), backup);
  const before = readdirSync(data);
  // As a hand-over leaves it that is killed during the export.
  cpSync(writeState(2), join(data, 'baton-transfer', 'slashing_protection.json'));
  expect([await carry(), readdirSync(data)]).toEqual([atEpoch(9), before]);
});

test.each([
  ['no file', () => undefined],
  ['a database that knows no chain', () => writeFileSync(database, '')],
  ['a database that knows no key', () => importFile(writeState(1, []))],
])('%s carries nothing, and takes the state on the way back', async (_, prepare) => {
  prepare();
  expect(await carry()).toBe(null);
  expect(await restore(writeState(12))).toBe(null);
  expect(await carry()).toEqual(atEpoch(12));
});

test('a damaged database is an error both ways, and stays', async () => {
  const damaged = Buffer.alloc(65_536, 7);
  writeFileSync(database, damaged);
  await expect(carry()).rejects.toMatchObject({ code: 'SetupFailed' });
  await expect(restore(writeState(12))).rejects.toMatchObject({ code: 'SetupFailed' });
  expect(readFileSync(database).equals(damaged)).toBe(true);
});

test('votes that Prysm reports as "no data" are an error', async () => {
  const file = join(folder, 'votes.json');
  const history = { ...toHistory(atEpoch(9)), block: null };
  writeFileSync(file, writeInterchange(new Map([[publicKeys[0], history]]), chainRoot));
  importFile(file);
  await expect(carry()).rejects.toMatchObject({ code: 'SetupFailed' });
});

test('the way back lists each epoch once, because Prysm bans a key for a repeated one', async () => {
  importFile(writeState(9));
  const { ino, mode } = statSync(database);
  for (const epoch of [9, 12, 12, 5]) expect(await restore(writeState(epoch))).toBe(null);
  runPrysm('export', `--slashing-protection-export-dir=${folder}`);
  const { data: exported } = JSON.parse(
    readFileSync(join(folder, 'slashing_protection.json'), 'utf8'),
  ) as { data: { pubkey: string; signed_attestations: { target_epoch: string }[] }[] };
  expect(exported.map(({ pubkey }) => pubkey)).toEqual(publicKeys);
  for (const { signed_attestations: votes } of exported) {
    // Prysm does not sort the votes that share a source.
    const targets = votes.map((vote) => Number(vote.target_epoch)).toSorted((a, b) => a - b);
    expect(targets).toEqual([9, 10, 11, 12]);
  }
  expect(statSync(database)).toMatchObject({ ino, mode });
});

test('a thousand keys go back and forth', async () => {
  const keys = Array.from({ length: 1_000 }, (_, index) => `0x${String(index).padStart(96, 'a')}`);
  context = makeTransferContext(folder, { ...signerNode, publicKeys: keys }, context.launch);
  expect(await restore(writeState(12, keys))).toBe(null);
  expect(await carry()).toEqual(atEpoch(12));
});
