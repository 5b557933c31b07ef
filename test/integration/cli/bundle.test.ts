import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { beforeEach, describe, expect, test } from 'vitest';
import { itemKeys, toItem } from '../../../adapters/aws/stores/items.ts';
import { version } from '../../../adapters/os/installation.ts';
import { buildProgram } from '../../../cli/baton.ts';
import { formatBundle, type BundleRecord } from '../../../cli/operations/bundle/format.ts';
import { createOutput } from '../../../cli/io/output.ts';
import { hashJson } from '../../../core/canonical.ts';
import {
  baton,
  dir,
  client,
  enrolled,
  executions,
  hub,
  batonText,
  records,
  text,
  printedJson,
  useCli,
  leases,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { alex, amber, birch, proof, robin, t } from '../../support/core.ts';
import {
  atMs,
  seedIncident,
  longSecret,
  writeBundle,
  name,
  findRecords,
  makePlan,
  token,
} from '../../support/incident.ts';
import { toStableText } from '../../support/wording.ts';

useCli({ inMemory: true });

describe('bundle', () => {
  test('contains everything that is known about the execution', async () => {
    await seedIncident();
    const { records: all, file, last } = await writeBundle();
    expect(printedJson).toEqual({
      validator: 'hub-1',
      execution: name,
      file,
      records: all.length,
      last,
    });
    expect(findRecords(all, 'bundle')).toEqual([
      { madeBy: robin, madeAtMs: expect.any(Number) as number, version: '0.7.0' },
    ]);
    expect(findRecords(all, 'execution')[0]).toMatchObject({
      validator: 'hub-1',
      execution: name,
      status: 'SUCCEEDED',
      startedMs: atMs,
    });
    expect(findRecords(all, 'input')[0]).toMatchObject({
      kind: 'switchover',
      cause: { by: robin },
    });
    expect(findRecords(all, 'plan')[0]).toMatchObject({ planHash: hashJson(await makePlan()) });
    expect(findRecords(all, 'config')[0]).toMatchObject({
      hash: (await records().readConfig(hub))?.hash,
    });
    expect(
      findRecords(all, 'gate').map(({ gate, verdict }) => `${String(gate)} ${String(verdict)}`),
    ).toEqual([
      'Assess proceed',
      'RequestApproval approved',
      'TakeTerm done',
      'Fence fenced',
      'ReleaseKey done',
      'Verify signing',
    ]);
    expect(findRecords(all, 'people')).toMatchObject([
      {
        purpose: 'approval',
        quorum: 1,
        decisions: [{ by: alex, answer: 'approve', atMs: atMs + 6_000 }],
      },
    ]);
    expect(findRecords(all, 'evidence')).toEqual([
      { source: 'workflow', kind: 'relinquished', atMs: atMs + 10_000, how: 'It stopped.' },
    ]);
    expect(findRecords(all, 'lease')).toMatchObject([
      { term: 1, holder: amber, sealedFor: { node: amber, term: 1 } },
    ]);
    expect(findRecords(all, 'node')).toMatchObject([{ node: birch, build: 'b1' }]);
    expect(findRecords(all, 'timings')).toEqual([
      {
        startedMs: atMs,
        approvedMs: 7_000,
        termTakenMs: 8_000,
        fencedMs: 10_000,
        releasedMs: 11_000,
        signedMs: 12_000,
        endedMs: 13_000,
        askedMs: 3_000,
      },
    ]);
    expect(findRecords(all, 'request')).toEqual([
      {
        event: 3,
        requestId: '11111111-2222-3333-4444-555555555555',
        trace: null,
        version: '$LATEST',
      },
      { event: 10, requestId: '99999999-2222-3333-4444-555555555555', trace: null, version: null },
    ]);
    expect(findRecords(all, 'event').length).toBe(14);
    expect(findRecords(all, 'event')[5]).toMatchObject({
      parameters: { Payload: { purpose: 'approval', token: '(removed)' } },
    });
  });
  test('contains no token and no key material', async () => {
    await seedIncident();
    const lease = await leases().read(hub);
    const { content } = await writeBundle();
    const secrets = [
      token,
      longSecret,
      String(lease?.sealed?.box),
      String(lease?.sealed?.dataKey),
      '"grantToken"',
      '"sealed"',
    ];
    expect(secrets.filter((secret) => content.includes(secret))).toEqual([]);
    expect(lease?.sealed?.box).toBe('Ym94');
  });
  test('is readable only by its owner, and never overwrites a file by accident', async () => {
    await seedIncident();
    const file = join(dir, 'two.jsonl');
    writeFileSync(file, 'mine', { mode: 0o644 });
    expect(await baton('bundle', name, '--out', file)).toBe(2);
    expectError({
      code: 'InputInvalid',
      field: '--out',
      message: expect.stringContaining(file) as string,
    });
    expect(readFileSync(file, 'utf8')).toBe('mine');
    expect(await baton('bundle', name, '--out', file, '--force')).toBe(0);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(await baton('bundle', name, '--out', join(dir, 'no', 'such', 'folder'))).toBe(2);
    expect(existsSync(join(dir, 'no'))).toBe(false);
  });
  test('is refused for an execution that names no validator, or does not exist', async () => {
    await enrolled();
    expect(await baton('bundle', 'nobody-knows', '--out', join(dir, 'three'))).toBe(6);
    expect(await baton('bundle', 'a b', '--out', join(dir, 'three'))).toBe(2);
    expect(existsSync(join(dir, 'three'))).toBe(false);
  });
  test('contains the complete proof while the lease still holds it', async () => {
    await seedIncident();
    const table = leases();
    const driven = { validator: hub, term: t(2), claim: name };
    const { takeTerm, recordProof } = await import('../../../core/safety/lease.ts');
    await table.mustWrite(
      takeTerm((await table.read(hub))!, {
        claim: name,
        candidate: birch,
        attempt: 'a/1' as never,
      }),
    );
    await table.mustWrite(
      recordProof(driven, {
        evidence: proof({ by: 'guard', how: 'The gate is closed.' }),
        attempt: 'a/2' as never,
      }),
    );
    const { records: all } = await writeBundle();
    expect(findRecords(all, 'evidence')[0]).toEqual({
      source: 'lease',
      kind: 'relinquished',
      node: amber,
      term: 2,
      by: 'guard',
      atMs: 1,
      how: 'The gate is closed.',
    });
  });
});

describe('bundle leaves nothing out', () => {
  const addOutput = (state: string, output: unknown): void => {
    const execution = executions.get(name)!;
    const { full = [] } = execution;
    const details = { name: state, output: JSON.stringify(output) };
    const event = {
      id: full.length + 1,
      type: 'TaskStateExited',
      atMs,
      before: full.length,
      details,
    };
    executions.set(name, { ...execution, full: [...full, event] });
  };
  const setAttribute = (pk: string, attribute: string, value: unknown) =>
    client.send(
      new UpdateItemCommand({
        TableName: 'baton',
        Key: toItem({ pk }),
        UpdateExpression: 'SET #name = :value',
        ExpressionAttributeNames: { '#name': attribute },
        ExpressionAttributeValues: toItem({ ':value': value }),
      }),
    );

  beforeEach(() => seedIncident({ wayBack: true }));

  test.each<[string, () => unknown]>([
    [
      'a field of a plan',
      async () => addOutput('Assess', { plan: await makePlan({ colour: 'red' }) }),
    ],
    [
      'a value in a later plan',
      async () => addOutput('Reassess', { plan: await makePlan({ kind: 'swap' }) }),
    ],
    ['the output of a fence', () => addOutput('Fence', 'fenced')],
    [
      'a field of the configuration',
      async () => {
        const config = { ...(await records().readConfig(hub))?.config, colour: 'red' };
        await setAttribute(itemKeys.config(hub), 'config', config);
        await setAttribute(itemKeys.config(hub), 'hash', hashJson(config));
      },
    ],
  ])('it fails, and names its version, if it cannot read %s', async (_, change) => {
    await change();
    const file = join(dir, 'unreadable.jsonl');
    expect(await baton('bundle', name, '--out', file)).toBe(6);
    expectError({
      reason: 'UpgradeRequired',
      message: expect.stringContaining(version()) as string,
    });
    expect(existsSync(file)).toBe(false);
  });

  test('it keeps a field of the lease that it does not know', async () => {
    await setAttribute(itemKeys.lease(hub), 'colour', 'red');
    expect(findRecords((await writeBundle()).records, 'lease')).toMatchObject([{ colour: 'red' }]);
  });

  test.each([
    ['0.3.0', 0],
    ['0.4.0', 8],
  ])(
    'a bundle of %s whose plan is only in its history verifies with exit code %i',
    async (madeWith, exitCode) => {
      const { records: all, file } = await writeBundle();
      const written = all
        .filter(({ kind }) => kind !== 'plan')
        .map(({ kind, content }) => ({
          kind,
          content: kind === 'bundle' ? { ...content, version: madeWith } : content,
        }));
      writeFileSync(file, formatBundle(written).text);
      expect(await baton('verify-bundle', file)).toBe(exitCode);
    },
  );
});

describe('verify-bundle', () => {
  const states = (): string[] =>
    (printedJson['claims'] as { claim: string; state: string }[]).map(
      ({ claim, state }) => `${claim} ${state}`,
    );
  /** Writes a bundle of altered records, with correct hashes. */
  const rewritten = (list: readonly BundleRecord[]): string => {
    const file = join(dir, 'rewritten.jsonl');
    writeFileSync(file, formatBundle(list).text);
    return file;
  };
  const withFields =
    (kind: BundleRecord['kind'], fields: object) => (list: readonly BundleRecord[]) =>
      list.map((record) =>
        record.kind === kind ? { kind, content: { ...record.content, ...fields } } : record,
      );
  const withEvent = (
    list: readonly BundleRecord[],
    state: string,
    change: (record: BundleRecord) => BundleRecord | null,
  ): BundleRecord[] =>
    list.flatMap((record) =>
      record.kind === 'event' && record.content['name'] === state
        ? (change(record) ?? [])
        : [record],
    );

  beforeEach(async () => void (await seedIncident()));

  test('says what it proves and what it does not', async () => {
    const { file, last } = await writeBundle();
    expect(await batonText('verify-bundle', file)).toBe(0);
    expect(text.split('\n').slice(-3).join('\n')).toMatchSnapshot();
    expect(await batonText('verify-bundle', file, '--expect', last)).toBe(0);
    expect(text.split('\n').slice(-3).join('\n')).toMatchSnapshot();
    expect(await baton('verify-bundle', file, '--expect', last)).toBe(0);
    expect(states()).toEqual([
      'records holds',
      'plan holds',
      'configuration holds',
      'history holds',
      'approval holds',
      'release holds',
      'evidence holds',
    ]);
  });
  test('needs no AWS and none of its variables', async () => {
    const { file } = await writeBundle();
    let exitCode = -1;
    const streams = {
      out: () => undefined,
      err: () => undefined,
      setExitCode: (code: number) => (exitCode = code),
      terminal: false,
    };
    const make = (): never => {
      throw new Error('it asked for AWS');
    };
    await buildProgram(make, (options) => createOutput(options, streams)).parseAsync([
      'node',
      'baton',
      'verify-bundle',
      file,
    ]);
    expect(exitCode).toBe(0);
  });
  test('detects a change, and an unexpected last hash', async () => {
    const { file, content } = await writeBundle();
    expect(await baton('verify-bundle', file, '--expect', '0'.repeat(64))).toBe(8);
    expect(printedJson).toMatchObject({ ok: false, expected: false });
    writeFileSync(file, content.replace('"by":"arn:', '"by":"xrn:'));
    expect(await baton('verify-bundle', file)).toBe(8);
    expect(printedJson).toMatchObject({ ok: false, claims: [] });
    expect(printedJson['broken']).toMatchSnapshot();
    expect(await batonText('verify-bundle', file)).toBe(8);
    expect(toStableText(text)).toMatchSnapshot();
    expect(await baton('verify-bundle', join(dir, 'nowhere'))).toBe(2);
    expect(await baton('verify-bundle', dir)).toBe(2);
    expect(await baton('verify-bundle', file, '--expect', 'abc')).toBe(2);
  });
  test.each<[string, (list: readonly BundleRecord[]) => readonly BundleRecord[], string]>([
    [
      'a release without a fence',
      (list) =>
        withEvent(list, 'Fence', ({ kind, content }) => ({
          kind,
          content: { ...content, output: {} },
        })),
      'release broken',
    ],
    [
      'a fence after the release',
      (list) => {
        const fence = list.find(({ content }) => content['name'] === 'Fence')?.content['output'];
        const swapped = withEvent(list, 'Fence', ({ kind, content }) => ({
          kind,
          content: { ...content, output: {} },
        }));
        return withEvent(swapped, 'Verify', ({ kind, content }) => ({
          kind,
          content: { ...content, name: 'Fence', output: fence },
        }));
      },
      'release broken',
    ],
    ['an event that is gone', (list) => withEvent(list, 'TakeTerm', () => null), 'history broken'],
    [
      'evidence that the plan does not accept',
      withFields('evidence', { kind: 'lapsed' }),
      'evidence broken',
    ],
    ['a plan of another hash', withFields('plan', { planHash: 'f'.repeat(64) }), 'plan broken'],
    [
      'an execution of another name',
      withFields('execution', { execution: 'other' }),
      'plan broken',
    ],
    [
      'a configuration of another content',
      withFields('config', { config: {} }),
      'configuration broken',
    ],
    [
      'an approval by who asked for it',
      withFields('people', { decisions: [{ by: robin, answer: 'approve', atMs: 1 }] }),
      'approval broken',
    ],
    [
      'two executions',
      (list) => [...list, list.find(({ kind }) => kind === 'execution') as BundleRecord],
      'records broken',
    ],
    ['no timings', (list) => list.filter(({ kind }) => kind !== 'timings'), 'records broken'],
    [
      'a plan that is none',
      (list) =>
        list.map((record) =>
          record.kind === 'plan' ? { ...record, content: { plan: {} } } : record,
        ),
      'plan broken',
    ],
  ])('detects %s, even though every hash is correct', async (_, change, state) => {
    const { records: all } = await writeBundle();
    expect(await baton('verify-bundle', rewritten(change(all)))).toBe(8);
    expect(states()).toContain(state);
  });
  test('reports what it cannot verify as unknown', async () => {
    const { records: all } = await writeBundle();
    expect(
      await baton(
        'verify-bundle',
        rewritten(all.filter(({ kind }) => kind !== 'people' && kind !== 'config')),
      ),
    ).toBe(0);
    expect(states()).toEqual([
      'records holds',
      'plan holds',
      'configuration unknown',
      'history holds',
      'approval unknown',
      'release holds',
      'evidence holds',
    ]);
    const refused = all.filter(({ kind }) => ['bundle', 'execution', 'timings'].includes(kind));
    expect(await baton('verify-bundle', rewritten(refused))).toBe(0);
    expect(states()).toEqual([
      'records holds',
      'plan unknown',
      'configuration unknown',
      'history unknown',
      'approval holds',
      'release holds',
      'evidence holds',
    ]);
  });
});
