import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  chainRoot,
  folder,
  publicKeys,
  useEthereumFolder,
} from '../../../test/support/chains/ethereum.ts';
import { makeInvocation, makeLaunch } from '../../../test/support/guard/launch.ts';
import {
  atEpoch,
  carryTwice,
  makeTransferContext,
  signerNode,
  writeExport,
} from '../../../test/support/chains/transfer.ts';
import type { TransferContext } from '../../interface/node/transfer.ts';
import { readCarriedWatermark } from './carried-state.ts';
import { transfer } from './transfer.ts';

/** Prysm's complete database is tested with the real program, in test/system/chains. */

useEthereumFolder();

const [first] = publicKeys;
const enrolled = { planned: undefined, wasEnrolled: true, signed: null };
const readCarried = () => readCarriedWatermark(join(folder, 'state'));
const withState = (context: TransferContext, epoch: number): TransferContext => ({
  ...context,
  stateFile: writeExport(join(folder, 'state.json'), atEpoch(epoch)),
});

const votes = 'lastSignedAttestationSourceEpoch: 8\nlastSignedAttestationTargetEpoch: 9\n';
const clients = {
  Teku: {
    args: 'teku validator-client --data-path',
    record: `validator/slashprotection/${first.slice(2)}.yml`,
    text: `---\ngenesisValidatorsRoot: "${chainRoot}"\nlastSignedBlockSlot: 72\n${votes}`,
  },
  'minimal Prysm': {
    args: 'validator --accept-terms-of-use --enable-minimal-slashing-protection --datadir',
    record: `validator-client-data/slashing-protection/${first}.yaml`,
    text: `latestSignedBlockSlot: 72\n${votes}`,
  },
  Lighthouse: {
    args: 'lighthouse vc --network hoodi --datadir',
    record: 'validators/slashing_protection.sqlite',
    tool: 'lighthouse',
  },
  Nimbus: {
    args: 'nimbus_validator_client --data-dir',
    record: 'validators/slashing_protection.sqlite3',
    tool: 'nimbus_beacon_node',
  },
  Lodestar: {
    args: 'lodestar validator --network hoodi --dataDir',
    record: 'validator-db/000003.log',
    tool: 'lodestar',
  },
};

/** Its database is an export, which an import replaces. It prints as much as a progress bar. */
const tool = `#!/bin/sh
for arg; do
  case $arg in
    --help) exit 0 ;;
    export | import) action=$arg ;;
    --validator-dir=*) db=\${arg#*=}/slashing_protection.sqlite ;;
    --validators-dir=*) db=\${arg#*=}/slashing_protection.sqlite3 ;;
    --validatorsDbDir=*) db=\${arg#*=}/000003.log ;;
    *.json) file=\${arg#--file=} ;;
  esac
done
seq 30000
if [ $action = export ]; then cat "$db" >"$file"; else cat "$file" >"$db"; fi
`;

/** A stopped client that has signed up to epoch 9. */
const setUp = (name: keyof typeof clients) => {
  const client = clients[name];
  const data = join(folder, 'data');
  const record = join(data, client.record);
  mkdirSync(dirname(record), { recursive: true });
  writeFileSync(record, 'text' in client ? client.text : '', { mode: 0o640 });
  if ('tool' in client) {
    writeFileSync(join(folder, client.tool), tool, { mode: 0o755 });
    writeExport(record, atEpoch(9));
  }
  const next = [makeInvocation(`${folder}/${client.args}=${data}`, { userHome: folder })];
  return { data, record, context: makeTransferContext(folder, signerNode, makeLaunch({ next })) };
};

describe.each(Object.keys(clients) as (keyof typeof clients)[])('%s', (name) => {
  test('the running record is carried, and an abandoned hand-over leaves it as it was', async () => {
    const { context, data, record } = setUp(name);
    const look = () => [readdirSync(data, { recursive: true }), readFileSync(record)];
    const before = look();
    const next = [makeInvocation(`${clients[name].args}=${folder}/new`)];
    const launch = makeLaunch({ running: context.launch.next, next });
    const planned = await carryTwice(transfer, { ...context, launch });
    expect(readCarried()).toEqual(atEpoch(9));
    expect(await transfer.restore(context, { planned, wasEnrolled: false, signed: null })).toBe(
      null,
    );
    expect(look()).toEqual(before);
  });

  test('a client that has no record carries nothing, with a warning', async () => {
    const { context, data } = setUp(name);
    rmSync(data, { recursive: true });
    const lines: string[] = [];
    await carryTwice(transfer, { ...context, print: (line) => lines.push(line) });
    expect(lines[0]).toMatch(/^Warning:/);
    expect([readCarried(), existsSync(data)]).toEqual([null, false]);
  });

  test('a record that is cut short is an error, unless --state stands in', async () => {
    const { context, record } = setUp(name);
    writeFileSync(record, readFileSync(record).subarray(0, -3));
    await expect(carryTwice(transfer, context)).rejects.toMatchObject({
      fix: expect.stringContaining('--state') as string,
    });
    await carryTwice(transfer, withState(context, 7));
    expect(readCarried()).toEqual(atEpoch(7));
  });

  test.each([
    ['--state', 20, 15, 20],
    ['the lease', 15, 20, 20],
    ["the client's own record", 5, 6, 9],
  ])('the way back ends at %s if that is the highest', async (_, given, signed, expected) => {
    const { context, record } = setUp(name);
    const wayBack = { ...enrolled, signed: atEpoch(signed) };
    await transfer.checkWayBack(withState(context, given), wayBack);
    expect(await transfer.restore(withState(context, given), wayBack)).toBe(null);
    expect(await transfer.restore(withState(context, given), wayBack)).toBe(null);
    await carryTwice(transfer, context);
    expect([readCarried(), statSync(record).mode & 0o777]).toEqual([atEpoch(expected), 0o640]);
  });
});

test('neither an old --state nor a second hand-over lowers what is carried', async () => {
  const { context, record } = setUp('Teku');
  await carryTwice(transfer, withState(context, 5));
  rmSync(record);
  await carryTwice(transfer, withState(context, 6));
  expect(readCarried()).toEqual(atEpoch(9));
});

test("another validator's keys are not carried", async () => {
  const { context, record } = setUp('Lighthouse');
  writeExport(record, atEpoch(99), { keys: [`0x${'ab'.repeat(48)}`] });
  await carryTwice(transfer, context);
  expect(readCarried()).toBe(null);
});

test.each([
  ['an export command that is missing', 'nimbus_beacon_node'],
  ['a disk that is not mounted', 'data'],
])('%s is refused before anything stops', async (_, name) => {
  const { context } = setUp('Nimbus');
  rmSync(join(folder, name), { recursive: true });
  symlinkSync(join(folder, 'gone'), join(folder, name));
  const refusal = { code: 'GuardRefused' };
  await expect(transfer.plan(context)).rejects.toMatchObject(refusal);
  await expect(transfer.checkWayBack(withState(context, 9), enrolled)).rejects.toMatchObject(
    refusal,
  );
});

test.each([
  ['of another chain', { root: `0x${'0b'.repeat(32)}` }],
  ['without one of the keys', { keys: [first] }],
])('--state %s is refused both ways', async (_, options) => {
  const stateFile = writeExport(join(folder, 'state.json'), atEpoch(9), options);
  const context = { ...setUp('Teku').context, stateFile };
  await expect(transfer.plan(context)).rejects.toThrow(stateFile);
  await expect(transfer.checkWayBack(context, enrolled)).rejects.toThrow(stateFile);
});

test('after a lease, the way back without --state leaves the import to the operator', async () => {
  const context = makeTransferContext(folder, signerNode, makeLaunch());
  await transfer.checkWayBack(context, enrolled);
  expect(await transfer.restore(context, enrolled)).toContain('export-state');
});

test('an import that exits with 0 but stores nothing is an error', async () => {
  const { context } = setUp('Lighthouse');
  writeFileSync(join(folder, 'lighthouse'), tool.replace('cat "$file" >"$db"', 'true'));
  await expect(transfer.restore(withState(context, 20), enrolled)).rejects.toThrow(first);
});
