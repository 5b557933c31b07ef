import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DeleteItemCommand, ScanCommand } from '@aws-sdk/client-dynamodb';
import { KMSClient } from '@aws-sdk/client-kms';
import { expect, onTestFinished, test } from 'vitest';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { Keys } from '../../../adapters/aws/kms/keys.ts';
import { buildProgram } from '../../../cli/baton.ts';
import { createOutput } from '../../../cli/io/output.ts';
import type { Sealed } from '../../../core/safety/lease.ts';
import { LocalKms } from '../../../local/aws/kms.ts';
import { rootArn, startAwsServer } from '../../../local/aws/server.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import {
  chainSignedBy,
  enrolKey,
  fileFor,
  powerOff,
  readLease,
  run,
  runGuard,
} from '../../support/cli/admission-harness.ts';
import {
  alive,
  client,
  createTestContext,
  dir,
  enrolled,
  file,
  hub,
  records,
  set,
  statement,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, hubKey, makeReport, t } from '../../support/core.ts';
import {
  fileForSet,
  newBuild,
  secretOf,
  useBeacon,
  writeKeystores,
} from '../../support/cli/key-set-harness.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli({ inMemory: true });
useBeacon();

const keyArn = (digit: string) =>
  `arn:aws:kms:us-east-1:${digit.repeat(12)}:key/${digit.repeat(8)}-2222-3333-4444-555555555555`;

/** The command line of a stack with this custody key. */
const stackWith = async (keyId: string, others: LocalKms[] = []) => {
  const kms = new LocalKms({ clock: systemClock, keyId, policy: {}, grantDelayMs: 0, others });
  const calls: string[] = [];
  const server = await startAwsServer([kms], ({ action }) => void calls.push(action));
  onTestFinished(() => server.close());
  const keys = new Keys({
    keyId,
    client: new KMSClient({
      region: 'us-east-1',
      endpoint: server.endpoint,
      credentials: server.principal(rootArn),
    }),
  });
  let printed = '';
  const add = (text: string) => void (printed += text);
  const output = createOutput(
    { json: false, verbose: false },
    { out: add, err: add, setExitCode: () => undefined, terminal: false },
  );
  const context = { ...createTestContext(output), keys };
  const runCommand = async (...args: string[]) => {
    printed = '';
    await buildProgram(
      () => context,
      () => output,
    ).parseAsync(args, { from: 'user' });
    return printed;
  };
  return { kms, calls, context, type: runCommand };
};

test('a key is exported to one other stack, still sealed and with its watermark, and the first stack never uses it again', async () => {
  const [next, third] = [await stackWith(keyArn('2')), await stackWith(keyArn('3'))];
  const first = await stackWith(keyArn('1'), [next.kms, third.kms]);
  const path = await enrolled();
  await first.type('seal', 'hub-1', '--key-file', file('key.json', hubKey.file), '--replace');
  first.calls.length = 0;
  const out = join(dir, 'hub-1.sealed.json');
  const exportTo = (digit: string) =>
    first.type('export-key', 'hub-1', '--to', keyArn(digit), '--out', out, '--yes');

  expect(await exportTo('2')).toContain('StillInUse');
  await first.type('retire', 'hub-1', '--yes');
  expect(await exportTo('4')).toContain('CarryToKeyArn');
  expect((await readLease())?.phase).toBe('HELD');
  alive([amber, birch]);
  expect(await exportTo('2')).toContain('HolderSigns');
  // The holder's machine is off and the chain is silent, but that does not prove a fence.
  powerOff();
  chainSignedBy();
  expect(await exportTo('2')).toContain('HolderNotFenced');
  expect(existsSync(out)).toBe(false);
  await runGuard();
  set({ head: 150 });
  for (let time = 0; time < 2; time += 1) expect(await exportTo('2')).toContain('baton import-key');
  expect(await readLease()).toMatchObject({ phase: 'FENCED', evidence: { kind: 'relinquished' } });
  expect(await first.type('import-key', out)).toContain('KeyInvalid');
  expect(await exportTo('3')).toContain('ValidatorRetired');
  expect(await first.type('undo', 'hub-1', '--yes')).toContain('ValidatorRetired');
  expect(new Set(first.calls)).toEqual(new Set(['ReEncrypt']));
  const secret = Buffer.alloc(32, 77);
  expect(readFileSync(out, 'utf8')).not.toContain(secret.subarray(0, 30).toString('base64'));
  expect(
    linesWith(
      await first.type('export-key', 'hub-1', '--to', keyArn('2'), '--out', path, '--yes'),
      'InputInvalid',
    ),
  ).toMatchSnapshot();

  // The other stack's table is empty, and its vantages lag.
  for (const pk of [itemKeys.config(hub), itemKeys.lease(hub), itemKeys.vault(hub)]) {
    await client.send(new DeleteItemCommand({ TableName: 'baton', Key: { pk: { S: pk } } }));
  }
  set({ head: 140 });
  expect(await third.type('import-key', out)).toContain('KeyInvalid');
  expect(await next.type('import-key', path)).toContain('InputInvalid');
  expect(await records().readVault(hub)).toBeUndefined();
  await next.type('import-key', out);
  expect(await next.type('apply', path, '--yes', '--attest', statement)).toContain('enrolled');
  const lease = await next.context.lease.read(hub);
  expect(lease?.watermark).toMatchObject({ height: 152 });
  expect(await next.context.keys.open({ sealed: lease?.sealed as Sealed, validator: hub })).toEqual(
    secret,
  );
});

test('an exported key comes back under another id only with --reclaim', async () => {
  const next = await stackWith(keyArn('2'));
  const first = await stackWith(keyArn('1'), [next.kms]);
  await enrolled();
  await first.type('seal', 'hub-1', '--key-file', file('key.json', hubKey.file), '--replace');
  await runGuard();
  await run('retire', 'hub-1', '--yes');
  const exportKey = () =>
    first.type(
      'export-key',
      'hub-1',
      '--to',
      keyArn('2'),
      '--out',
      join(dir, 'back.json'),
      '--yes',
    );
  expect(await exportKey()).toContain('baton import-key');
  chainSignedBy();
  expect(await enrolKey('hub-2')).toBe('KeyInUse');
  expect(await enrolKey('hub-2', hubKey, {}, '--reclaim', 'hub-1')).toBe('ok');
  expect(await exportKey()).toContain('KeyInUse');
});

test('an active-active validator exports its state once its arbiter is closed', async () => {
  await enrolled({ custody: 'gate' });
  chainSignedBy();
  const exportState = () => run('export-state', 'hub-1', '--format', 'cometbft');
  expect(await exportState()).toBe('StillInUse');
  await run('gate', 'close', 'hub-1', '--yes');
  await run('retire', 'hub-1', '--yes');
  expect(await exportState()).toBe('ok');
  chainSignedBy(hubKey);
  expect(await exportState()).toBe('HolderSigns');
});

test('a closed arbiter does not export a key that another validator has taken over', async () => {
  const next = await stackWith(keyArn('2'));
  const first = await stackWith(keyArn('1'), [next.kms]);
  await enrolled({ custody: 'gate' });
  await run('gate', 'close', 'hub-1', '--yes');
  expect(await enrolKey('hub-2')).toBe('ok');
  expect(await run('export-state', 'hub-1', '--format', 'cometbft')).toBe('KeyInUse');
  await run('retire', 'hub-1', '--yes');
  const exportKey = (id: string) =>
    first.type('export-key', id, '--to', keyArn('2'), '--out', join(dir, 'taken.json'), '--yes');
  expect(linesWith(await exportKey('hub-1'), /^KeyInUse: .*hub-2/)).toMatchSnapshot();
  await first.type('seal', 'hub-2', '--key-file', file('key.json', hubKey.file), '--replace');
  await runGuard('hub-2');
  await run('retire', 'hub-2', '--yes');
  expect(await exportKey('hub-2')).toContain('baton import-key');
  expect(linesWith(await exportKey('hub-1'), /^KeyInUse: .*hub-2/)).toMatchSnapshot();
});

test('a vote that a halted chain has not decided is exported with the key', async () => {
  const next = await stackWith(keyArn('2'));
  const first = await stackWith(keyArn('1'), [next.kms]);
  await enrolled();
  await first.type('seal', 'hub-1', '--key-file', file('key.json', hubKey.file), '--replace');
  const vote = { kind: 'consensus', height: 101, round: 0, step: 2 } as const;
  await runGuard(hub, vote);
  await run('retire', 'hub-1', '--yes');
  const out = join(dir, 'halted.json');
  await first.type('export-key', 'hub-1', '--to', keyArn('2'), '--out', out, '--yes');
  for (const pk of [
    itemKeys.config(hub),
    itemKeys.lease(hub),
    itemKeys.vault(hub),
    itemKeys.signed(hub),
  ]) {
    await client.send(new DeleteItemCommand({ TableName: 'baton', Key: { pk: { S: pk } } }));
  }
  await next.type('import-key', out);
  expect(await records().votes.read(hub)).toEqual([{ node: null, watermark: vote }]);
});

test('a key stays while the chain waits for a vote that only this stack can repeat', async () => {
  const next = await stackWith(keyArn('2'));
  const first = await stackWith(keyArn('1'), [next.kms]);
  await enrolled();
  await first.type('seal', 'hub-1', '--key-file', file('key.json', hubKey.file), '--replace');
  const vote = { kind: 'consensus', height: 101, round: 0, step: 2 } as const;
  await runGuard(hub, vote);
  await run('retire', 'hub-1', '--yes');
  const out = join(dir, 'awaited.json');
  const exportWhileAwaiting = (step: number) => {
    first.context.chains.findAwaitedDuty = async () => ({ ...vote, step });
    return first.type('export-key', 'hub-1', '--to', keyArn('2'), '--out', out, '--yes');
  };

  expect(await exportWhileAwaiting(2)).toContain('ChainHalted');
  expect(existsSync(out)).toBe(false);
  expect((await records().past.retirement(hub))?.carriedTo).toBeUndefined();
  expect(await exportWhileAwaiting(3)).toContain('baton import-key');
  // Once the key has gone, a refusal could only withhold the file.
  expect(await exportWhileAwaiting(2)).toContain('baton import-key');
});

test('a key gets no other id while the chain waits for a vote that only the old one can repeat', async () => {
  const stack = await stackWith(keyArn('1'));
  await enrolled();
  const vote = { kind: 'consensus', height: 101, round: 0, step: 2 } as const;
  await runGuard(hub, vote);
  await run('retire', 'hub-1', '--stop', '--yes');
  const path = fileFor('hub-2', hubKey);
  await stack.type('seal', 'hub-2', '--key-file', file('key.json', hubKey.file), '--file', path);
  const enrolWhileAwaiting = (step: number) => {
    stack.context.chains.findAwaitedDuty = async () => ({ ...vote, step });
    return stack.type('apply', path, '--yes', '--attest', statement);
  };

  expect(await enrolWhileAwaiting(2)).toContain('KeyInUse');
  expect((await records().past.retirement(hub))?.carriedTo).toBeUndefined();
  await enrolWhileAwaiting(3);
  expect(await readLease('hub-2')).toMatchObject({ phase: 'HELD' });
});

test('every batch is carried, and a removed key in one is bound in both stacks', async () => {
  const next = await stackWith(keyArn('2'));
  const first = await stackWith(keyArn('1'), [next.kms]);
  const attested = ['--yes', '--attest', statement];
  const enrolRemoved = async () => {
    await run('seal', 'other', ...(await writeKeystores([2])));
    return run('apply', fileForSet([2], {}, 'other'), ...attested);
  };
  await first.type('seal', hub, ...(await writeKeystores([1, 2])));
  await first.type('apply', fileForSet([1, 2]), ...attested);
  await first.type('seal', hub, ...(await writeKeystores([3])), '--add');
  await first.type('apply', fileForSet([1, 3]), ...attested);
  await first.type('retire', hub, '--yes');
  await runGuard();
  const out = join(dir, 'batches.json');
  expect(await first.type('export-key', hub, '--to', keyArn('2'), '--out', out, '--yes')).toContain(
    'baton import-key',
  );
  expect(await enrolRemoved()).toBe('KeyInUse');

  powerOff();
  for (const { pk } of (await client.send(new ScanCommand({ TableName: 'baton' }))).Items ?? []) {
    if (pk) await client.send(new DeleteItemCommand({ TableName: 'baton', Key: { pk } }));
  }
  await records().writeReport(makeReport({ build: newBuild, signing: false }));
  await next.type('import-key', out);
  expect(await next.type('apply', fileForSet([1, 3]), ...attested)).toContain('enrolled');
  const released = {
    validator: hub,
    node: amber,
    term: t(1),
    sealed: (await readLease())?.sealed as Sealed,
  };
  const termKeys = await records().readTermKeys(released, released);
  const opened = termKeys && (await next.context.keys.openAll(released, termKeys));
  expect(String(opened).trim().split(/\s+/).sort()).toEqual([1, 2, 3].map(secretOf));
  expect(await enrolRemoved()).toBe('KeyInUse');
});
