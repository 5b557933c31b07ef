import * as fc from 'fast-check';
import { describe, expect, test, beforeEach } from 'vitest';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { createRecords, type Records } from '../../../adapters/aws/stores/records.ts';
import { hashJson } from '../../../core/canonical.ts';
import { validatorConfig } from '../../../core/config/config.ts';
import { findFreeze } from '../../../core/failover/limits/breaker.ts';
import type { Decision } from '../../../core/safety/approval.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { meetsReportCondition, type ReportCondition } from '../../../core/safety/sole-writer.ts';
import { putPendingApproval } from '../../support/approvals.ts';
import {
  alex,
  amber,
  birch,
  makeConfig,
  makeApproval,
  makeReport,
  sam,
  t,
} from '../../support/core.ts';
import { newValidatorId, lossyClient, putRaw, tableName, harness } from './harness.ts';

const nonce = 'a'.repeat(32);
let ids = 0;
const freshId = (): string => (ids += 1).toString(16).padStart(32, 'b');
const approverArn = (index: number): string =>
  `arn:aws:sts::123456789012:assumed-role/approver/p${index}`;
const approve = (by: string): Decision => ({ by, answer: 'approve', atMs: 1 });

const writerA = 'a'.repeat(32);
const writerB = 'b'.repeat(32);

let records: Records;
let approvals: Approvals;
let validator: ValidatorId;
let id: string;

const reportTests = (): void => {
  test('a report is written only over the report that its guard expects', async () => {
    const report = (sequence: number, after: number, options: Partial<NodeReport> = {}) =>
      makeReport({ validator, writer: writerA, sequence, after, ...options });
    const over = (sequence: number, writer = writerA) => ({
      me: writerA,
      base: { writer, sequence },
    });
    const noBase: ReportCondition = { me: writerA, base: null };
    expect(await records.writeReport(report(1, 0), noBase)).toEqual({
      outcome: 'done',
      rival: null,
    });
    expect(await records.writeReport(report(1, 0), noBase)).toEqual({ outcome: 'unknown' });
    expect(
      await records.writeReport(report(1, 0, { writer: writerB }), { ...noBase, me: writerB }),
    ).toEqual({ outcome: 'refused', found: report(1, 0) });
    expect(await records.writeReport(report(2, 1), over(1))).toMatchObject({ outcome: 'done' });
    // The response to 2 was lost. 3 is still accepted, and a late retry of 2 is refused.
    expect(await records.writeReport(report(3, 1), over(1))).toMatchObject({ outcome: 'done' });
    expect(await records.writeReport(report(2, 1), over(1))).toMatchObject({ outcome: 'refused' });
    expect(await records.writeReport(report(4, 3), over(3))).toMatchObject({ outcome: 'done' });
    // A copy of this guard that has not seen 3.
    expect(await records.writeReport(report(9, 1), over(1))).toEqual({
      outcome: 'refused',
      found: report(4, 3),
    });
    // Another guard takes over from the report that it read, once.
    const taken = report(5, 4, { writer: writerB });
    expect(
      await records.writeReport(taken, { me: writerB, base: { writer: writerA, sequence: 4 } }),
    ).toMatchObject({ outcome: 'done' });
    expect(await records.writeReport(report(5, 4), over(4))).toEqual({
      outcome: 'refused',
      found: taken,
    });
    expect(await records.readReport(validator, amber)).toEqual(taken);
  });
  test('a guard that cannot write marks itself as a rival of the guard that can', async () => {
    const first = makeReport({ validator, writer: writerA, sequence: 1, after: 0 });
    await records.writeReport(first);
    expect(await records.markRival(first, writerB)).toBe(true);
    expect(await records.readReport(validator, amber)).toEqual({ ...first, rival: writerB });
    const second = { ...first, sequence: 2, after: 1 };
    expect(
      await records.writeReport(second, { me: writerA, base: { writer: writerA, sequence: 1 } }),
    ).toEqual({ outcome: 'done', rival: writerB });
    expect(await records.markRival(first, writerB)).toBe(false);
    expect(await records.readReport(validator, amber)).toEqual(second);
  });
  test("the table's condition on a report matches core's rule", async () => {
    const small = fc.integer({ min: 0, max: 3 });
    const writer = fc.constantFrom(writerA, writerB);
    await fc.assert(
      fc.asyncProperty(
        fc.record({ writer: fc.option(writer), sequence: small, after: small }),
        fc.record({
          me: writer,
          sequence: small,
          base: fc.option(fc.record({ writer: fc.option(writer), sequence: small })),
        }),
        async ({ writer: by, ...fields }, { me, sequence, base }) => {
          const stored = makeReport({
            validator,
            ...fields,
            height: 1,
            ...(by === null ? {} : { writer: by }),
          });
          await records.writeReport(stored);
          const next = makeReport({
            validator,
            writer: me,
            sequence,
            after: base?.sequence ?? 0,
            height: 2,
          });
          const result = await records.writeReport(next, { me, base });
          expect(result.outcome).toBe(
            meetsReportCondition(stored, { me, base }, sequence) ? 'done' : 'refused',
          );
        },
      ),
      { numRuns: 60 },
    );
  });
  test("a node's item that names another node or validator is rejected", async () => {
    await putRaw(harness, `node#${validator}#${amber}`, makeReport({ validator, node: birch }));
    await expect(records.readReport(validator, amber)).rejects.toMatchObject({
      code: 'LeaseInvalid',
    });
    await putRaw(
      harness,
      `node#${validator}#${birch}`,
      makeReport({ validator: newValidatorId(), node: birch }),
    );
    await expect(records.readReport(validator, birch)).rejects.toMatchObject({
      code: 'LeaseInvalid',
    });
  });
};

const configTests = (): void => {
  test('a configuration round-trips with its hash', async () => {
    const config = validatorConfig.parse({ ...makeConfig(), id: newValidatorId() });
    expect(await records.readConfig(config.id)).toBeUndefined();
    await records.writeConfig(config);
    expect(await records.readConfig(config.id)).toEqual({ config, hash: hashJson(config) });
  });
  test('a configuration that does not match its hash is rejected, because a plan binds to that hash', async () => {
    const config = validatorConfig.parse({ ...makeConfig(), id: newValidatorId() });
    const policy = { ...config.policy, evidence: [...config.policy.evidence, 'lapsed'] };
    await putRaw(harness, `config#${config.id}`, {
      config: { ...config, policy },
      hash: hashJson(config),
    });
    await expect(records.readConfig(config.id)).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
  test("another validator's configuration under this key is rejected", async () => {
    const config = validatorConfig.parse({ ...makeConfig(), id: newValidatorId() });
    const other = newValidatorId();
    await putRaw(harness, `config#${other}`, { config, hash: hashJson(config) });
    await expect(records.readConfig(other)).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
  test('the fleet only grows, and no concurrent addition is lost', async () => {
    const added = Array.from({ length: 6 }, newValidatorId);
    await records.writeFleet([newValidatorId()]);
    await Promise.all(added.map((item) => records.writeFleet([item])));
    const found = await records.readFleet();
    expect(found).toEqual(expect.arrayContaining(added));
    expect(new Set(found).size).toBe(found.length);
  });
  test('the pause, vault and watch records are stored and removed', async () => {
    const pause = { by: alex, reason: 'Upgrade.', atMs: 1 };
    const vault = { box: 'Ym94', dataKey: 'a2V5' };
    const watch = {
      samples: [{ observations: { home: 'failing' as const } }],
      state: 'suspect' as const,
      episode: 'e1',
      paged: false,
    };
    await records.pause(validator, pause);
    expect(await records.readPause(validator)).toEqual(pause);
    await records.resume(validator);
    expect(await records.readPause(validator)).toBeUndefined();
    await records.writeVault(validator, vault);
    expect(await records.readVault(validator)).toEqual(vault);
    await records.writeWatch(validator, 'home', watch);
    expect(await records.readWatch(validator, 'home')).toEqual(watch);
    await records.writeWatch(validator, 'home', null);
    expect(await records.readWatch(validator, 'home')).toBeUndefined();
  });
  test('every concurrent suspicion is kept, and a clearance ends only those before it', async () => {
    const before = (await records.readBreaker()).suspicions?.last ?? 0;
    const suspect = () =>
      records.suspect({
        kind: 'two-signers',
        validator: newValidatorId(),
        what: 'Both sign.',
        by: 'survey',
        atMs: 1,
      });
    expect(await Promise.all([suspect(), suspect(), suspect(), suspect()])).toEqual([
      true,
      true,
      true,
      true,
    ]);
    const seen = await records.readBreaker();
    expect(seen.suspicions?.last).toBe(before + 4);
    await suspect();
    const item = { through: before + 4, by: alex, reason: 'Looked.', atMs: 2 };
    expect(await records.clearBreaker(seen, item)).toBe(true);
    expect(await records.clearBreaker(seen, { ...item, reason: 'Again.' })).toBe(false);
    expect(findFreeze(await records.readBreaker())).toMatchObject({
      last: before + 5,
      open: [{ number: before + 5 }],
    });
  });
  test('a field from a newer build is ignored, unless it is marked as required', async () => {
    const pause = { by: alex, reason: 'Upgrade.', atMs: 1 };
    await putRaw(harness, `pause#${validator}`, { ...pause, until: 2 });
    expect(await records.readPause(validator)).toMatchObject(pause);
    await putRaw(harness, `pause#${validator}`, { ...pause, until: 2, needs: ['until'] });
    await expect(records.readPause(validator)).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
};

const progressTests = (): void => {
  test('the watch has one owner', async () => {
    const vantage = newValidatorId();
    expect(await records.keepWatcher(vantage, { owner: 'first', atMs: 7 })).toBe(false);
    await records.takeWatcher(vantage, { owner: 'first', plan: 'p1' });
    expect(await records.keepWatcher(vantage, { owner: 'first', atMs: 7 })).toBe(true);
    await records.takeWatcher(vantage, { owner: 'second', plan: 'p1' });
    expect(await records.keepWatcher(vantage, { owner: 'first', atMs: 7 })).toBe(false);
    expect(await records.keepWatcher(vantage, { owner: 'second', atMs: 7 })).toBe(true);
    expect(await records.readWatcher(vantage)).toEqual({
      owner: 'second',
      atMs: 7,
      plan: 'p1',
      generation: 2,
      round: 1,
    });
  });
  test('the history keeps the newest 20, each once', async () => {
    for (let index = 0; index < 22; index += 1) {
      await records.addHistory(validator, { execution: `x-${index}`, atMs: index });
    }
    await records.addHistory(validator, { execution: 'x-21', atMs: 21 });
    const found = await records.readHistory(validator);
    expect(found.map(({ execution }) => execution)).toEqual(
      Array.from({ length: 20 }, (_, index) => `x-${21 - index}`),
    );
  });
  test('the circuit breaker counts every concurrent failover', async () => {
    await Promise.all(
      Array.from({ length: 6 }, (_, index) =>
        records.addHistory(validator, { execution: `x-${index}`, atMs: 7 }),
      ),
    );
    const found = await records.readHistory(validator);
    expect(found.map(({ execution }) => execution).sort()).toEqual([
      'x-0',
      'x-1',
      'x-2',
      'x-3',
      'x-4',
      'x-5',
    ]);
  });
  test('a late intent does not erase a recorded command id', async () => {
    expect(await records.readFenceIntent(validator, t(2))).toBeUndefined();
    await records.writeFenceIntent(validator, t(2), { nonce });
    expect(await records.readFenceIntent(validator, t(2))).toEqual({ nonce });
    await records.writeFenceIntent(validator, t(2), { nonce, commandId: 'c-1' });
    await records.writeFenceIntent(validator, t(2), { nonce });
    await records.writeFenceIntent(validator, t(2), { nonce, commandId: 'c-2' });
    expect(await records.readFenceIntent(validator, t(2))).toEqual({ nonce, commandId: 'c-1' });
    expect(await records.readFenceIntent(validator, t(3))).toBeUndefined();
  });
  test('a different intent in the same term is refused, not overwritten', async () => {
    await records.writeFenceIntent(validator, t(2), { nonce });
    await expect(
      records.writeFenceIntent(validator, t(2), { nonce: 'b'.repeat(32) }),
    ).rejects.toMatchObject({ code: 'StaleTerm' });
    expect(await records.readFenceIntent(validator, t(2))).toEqual({ nonce });
  });
};

const approvalTests = (): void => {
  test('two concurrent decisions are both counted', async () => {
    await putPendingApproval(approvals, makeApproval({ id, validator, quorum: 2 }));
    const results = await Promise.all([alex, sam].map((by) => approvals.decide(id, approve(by))));
    expect(results.map(({ state }) => state).sort()).toEqual(['approved', 'pending']);
    await expect(approvals.decide(id, approve(alex))).rejects.toMatchObject({
      code: 'ApprovalInvalid',
    });
    expect(await approvals.findOpen(validator)).toMatchObject({
      id,
      state: 'approved',
      version: 3,
    });
  });
  test.each([1, 2, 5, 10])(
    'of 14 concurrent approvals with a quorum of %i, exactly that many count and one completes it',
    async (quorum) => {
      await putPendingApproval(approvals, makeApproval({ id, validator, quorum }));
      const results = await Promise.allSettled(
        Array.from({ length: 14 }, (_, index) => approvals.decide(id, approve(approverArn(index)))),
      );
      const counted = results.flatMap((result) =>
        result.status === 'fulfilled' ? [result.value] : [],
      );
      const reasons = results.flatMap((result) =>
        result.status === 'rejected' ? [result.reason as Error] : [],
      );
      expect(counted.length).toBe(quorum);
      expect(counted.filter(({ state }) => state === 'approved').length).toBe(1);
      expect(reasons).toMatchObject(
        Array.from({ length: 14 - quorum }, () => ({ code: 'ApprovalInvalid' })),
      );
      const stored = await approvals.read(id);
      expect(stored).toMatchObject({ state: 'approved', version: quorum + 1 });
      expect(new Set(stored?.decisions.map(({ by }) => by)).size).toBe(quorum);
    },
  );
  test('the displayed record has every field but the token', async () => {
    expect(await approvals.waiting(validator)).toBeUndefined();
    const record = makeApproval({
      id,
      validator,
      purpose: 'attestation',
      term: t(2),
      node: amber,
      createdAtMs: 3,
    });
    await putPendingApproval(approvals, record);
    const { token: _token, ...shown } = record;
    expect(await approvals.waiting(validator)).toEqual(shown);
    expect(await approvals.findOpen(validator)).toEqual(record);
  });
  test('a denial among concurrent approvals gives exactly one outcome', async () => {
    await putPendingApproval(approvals, makeApproval({ id, validator, quorum: 3 }));
    const answers = Array.from({ length: 5 }, (_, index): Decision => ({
      ...approve(approverArn(index)),
      answer: index === 0 ? 'deny' : 'approve',
    }));
    const results = await Promise.allSettled(answers.map((given) => approvals.decide(id, given)));
    const ends = results.flatMap((result) =>
      result.status === 'fulfilled' && result.value.state !== 'pending' ? [result.value.state] : [],
    );
    expect(ends.length).toBe(1);
    expect((await approvals.read(id))?.state).toBe(ends[0]);
  });
  test('the same approver at two terminals is counted once', async () => {
    await putPendingApproval(approvals, makeApproval({ id, validator, quorum: 2 }));
    const results = await Promise.allSettled([
      approvals.decide(id, { ...approve(alex), atMs: 1 }),
      approvals.decide(id, { ...approve(alex), atMs: 2 }),
    ]);
    expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    expect(await approvals.read(id)).toMatchObject({ state: 'pending', version: 2 });
  });
  test('a decision whose response was lost is counted once, and not reported as refused', async () => {
    await putPendingApproval(approvals, makeApproval({ id, validator }));
    const { client, sent } = lossyClient(3);
    expect(
      await new Approvals({ client, table: tableName }).decide(id, approve(alex)),
    ).toMatchObject({ state: 'approved', version: 2 });
    expect(sent()).toBe(2);
    expect((await approvals.read(id))?.decisions).toEqual([approve(alex)]);
  });
  test('that holds even if another decision was counted before the retry', async () => {
    await putPendingApproval(approvals, makeApproval({ id, validator, quorum: 3 }));
    const { client } = lossyClient(3, () => approvals.decide(id, approve(sam)));
    const both = { state: 'pending', version: 3, decisions: [approve(alex), approve(sam)] };
    expect(
      await new Approvals({ client, table: tableName }).decide(id, approve(alex)),
    ).toMatchObject(both);
    expect(await approvals.read(id)).toMatchObject(both);
  });
  test('a retried request changes neither the record nor the pointer to it', async () => {
    const next = freshId();
    await putPendingApproval(approvals, makeApproval({ id, validator }));
    await approvals.decide(id, approve(alex));
    await putPendingApproval(
      approvals,
      makeApproval({ id: next, validator, purpose: 'attestation', term: t(2), node: amber }),
    );
    await putPendingApproval(approvals, makeApproval({ id, validator }));
    expect(await approvals.read(id)).toMatchObject({ state: 'approved' });
    expect(await approvals.findOpen(validator)).toMatchObject({ id: next, purpose: 'attestation' });
  });
  test('a missing record, and a record under another id, are reported as such', async () => {
    await expect(approvals.decide('c'.repeat(32), approve(alex))).rejects.toMatchObject({
      code: 'ApprovalUnknown',
    });
    await putRaw(
      harness,
      `approval#${id}`,
      makeApproval({ id: freshId(), validator: newValidatorId() }),
    );
    await expect(approvals.decide(id, approve(alex))).rejects.toMatchObject({
      code: 'LeaseInvalid',
    });
  });
};

export const recordTests = (): void => {
  beforeEach(() => {
    records = createRecords(harness);
    approvals = new Approvals(harness);
    validator = newValidatorId();
    id = freshId();
  });
  describe('reports', reportTests);
  describe('what operators write', configTests);
  describe('watch, history and fence', progressTests);
  describe('approvals', approvalTests);
};
