import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { formatDistress, ownKey } from '../../core/guard/distress.ts';
import {
  amber,
  birch,
  cedar,
  driven,
  fencing,
  makeReport,
  proof,
  t,
  v,
} from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { call } from '../../test/support/failover.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makeSubject } from '../../test/support/placement.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { reinstate } from './reinstate.ts';
import { rejoin } from './rejoin.ts';
import { releaseKey } from './release-key.ts';
import { settle } from './settle.ts';
import { verify } from './verify.ts';

const setLease = (options?: Partial<Lease>) => (world: FakeWorld) => {
  world.lease = fencing(options);
};
const setReport = (node: NodeId, options: Partial<NodeReport>) => (world: FakeWorld) => {
  world.reports.set(node, makeReport({ node, ...options }));
};

describe('release-key', () => {
  const input = { ...driven, candidate: birch };
  const fenced = (options: Parameters<typeof proof>[0] = {}): FakeWorld => {
    const world = new FakeWorld();
    world.lease = fencing({ phase: 'FENCED', evidence: proof(options) });
    return world;
  };
  test('releases to the candidate with the exact watermark of the proof', async () => {
    const world = fenced({ watermark: { kind: 'consensus', height: 90, round: 1, step: 2 } });
    expect(await call(world, releaseKey, input)).toMatchObject({
      holder: birch,
      watermark: { height: 90, round: 1, step: 2 },
    });
    expect(world.lease).toMatchObject({
      phase: 'RELEASED',
      holder: birch,
      releasedTerm: 2,
      sealed: { node: birch, term: 2 },
    });
    expect(world.released).toEqual([{ node: birch, term: 2 }]);
  });
  test.each([amber, birch, cedar])('no node gets the key while %s has its own', async (node) => {
    const world = fenced();
    world.config = makeSubject('hub-1', { amber: {}, birch: {}, cedar: {} }).config;
    setReport(node, { distress: formatDistress(ownKey) })(world);
    await expect(call(world, releaseKey, input)).rejects.toMatchObject({ code: 'EvidenceRefused' });
    await expect(call(world, reinstate, { ...driven, holder: amber })).rejects.toMatchObject({
      code: 'CandidateNotReady',
    });
    expect(world.released).toEqual([]);
  });
  test('uses the head if a disk restored from a snapshot reports a stale watermark', async () => {
    const old = { watermark: { kind: 'consensus', height: 90, round: 1, step: 2 } } as const;
    for (const signedAbove of [true, null]) {
      const world = fenced(old);
      world.signedAbove = signedAbove;
      expect(await call(world, releaseKey, input)).toMatchObject({ watermark: { height: 102 } });
    }
    const belowStartingWatermark = fenced(old);
    belowStartingWatermark.lease = fencing({
      phase: 'FENCED',
      evidence: proof(old),
      watermark: { kind: 'consensus', height: 95, round: 0, step: 3 },
    });
    expect(await call(belowStartingWatermark, releaseKey, input)).toMatchObject({
      watermark: { height: 102 },
    });
  });
  test('a watermark that the chain contradicts still counts if it is the highest', async () => {
    const world = fenced({ watermark: { kind: 'consensus', height: 103, round: 1, step: 2 } });
    world.signedAbove = true;
    expect(await call(world, releaseKey, input)).toMatchObject({
      watermark: { height: 103, round: 1 },
    });
  });
  test('uses the head plus a margin if the proof has no exact watermark', async () => {
    expect(await call(fenced(), releaseKey, input)).toMatchObject({
      watermark: { height: 102, round: 2_147_483_647, step: 3 },
    });
  });
  test('the head is read again for each release', async () => {
    await call(fenced(), releaseKey, input);
    const later = fenced();
    later.head = 104;
    expect(await call(later, releaseKey, input)).toMatchObject({ watermark: { height: 106 } });
  });
  test('vantages that lag behind the fenced node or the candidate do not put the watermark below what was signed', async () => {
    const ofFenced = fenced();
    ofFenced.reports.set(amber, makeReport({ height: 104 }));
    expect(await call(ofFenced, releaseKey, input)).toMatchObject({ watermark: { height: 106 } });
    const ofCandidate = fenced();
    ofCandidate.reports.set(birch, makeReport({ node: birch, height: 105 }));
    expect(await call(ofCandidate, releaseKey, input)).toMatchObject({
      watermark: { height: 107 },
    });
  });
  test('a missing or malformed report of the fenced node does not block the release', async () => {
    const world = fenced();
    world.reports.delete(amber);
    expect(await call(world, releaseKey, input)).toMatchObject({ watermark: { height: 102 } });
    const malformed = fenced();
    malformed.broken.add(itemKeys.node(v, amber));
    expect(await call(malformed, releaseKey, input)).toMatchObject({ watermark: { height: 102 } });
    const unreachable = fenced();
    unreachable.down.add(itemKeys.node(v, amber));
    await expect(call(unreachable, releaseKey, input)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
    });
  });
  test('the grant goes to the principal of the candidate', async () => {
    const world = fenced();
    const deps = world.deps();
    const principals: string[] = [];
    const { releaseTo } = deps.keys;
    deps.keys.releaseTo = async (options) => {
      principals.push(options.principal);
      return releaseTo(options);
    };
    await call(world, releaseKey, input, deps);
    expect(principals).toEqual([`arn:aws:sts::123456789012:assumed-role/node/${birch}`]);
  });
  test('the watermark never falls below the lease’s', async () => {
    const world = fenced();
    world.lease = fencing({
      phase: 'FENCED',
      evidence: proof(),
      watermark: { kind: 'consensus', height: 200, round: 0, step: 1 },
    });
    expect(await call(world, releaseKey, input)).toMatchObject({
      watermark: { height: 200, round: 0, step: 1 },
    });
  });
  test.each<[string, (world: FakeWorld) => void, string]>([
    ['FENCING', setLease(), 'EvidenceRefused'],
    [
      'a proof of another term',
      setLease({ phase: 'FENCED', evidence: proof({ term: t(1) }) }),
      'EvidenceRefused',
    ],
    [
      'a proof about another node',
      setLease({ phase: 'FENCED', evidence: proof({ node: birch }) }),
      'EvidenceRefused',
    ],
    ['no proof', setLease({ phase: 'FENCED' }), 'EvidenceRefused'],
    [
      'a kind the policy does not accept',
      setLease({ phase: 'FENCED', evidence: proof({ kind: 'lapsed' }) }),
      'EvidenceRefused',
    ],
    [
      'another candidate',
      setLease({ phase: 'FENCED', evidence: proof(), candidate: cedar }),
      'CandidateNotReady',
    ],
    ['a candidate that is not synced', setReport(birch, { synced: false }), 'CandidateNotReady'],
    [
      'no key',
      (world) => {
        world.table.delete(itemKeys.vault(v));
      },
      'KeyMissing',
    ],
    [
      'an unknown head',
      (world) => {
        world.head = null;
      },
      'WatermarkUnknown',
    ],
    [
      'vantages that the fenced node was far ahead of',
      setReport(amber, { height: 106 }),
      'WatermarkUnknown',
    ],
    [
      'vantages that the candidate is far ahead of',
      setReport(birch, { height: 106 }),
      'WatermarkUnknown',
    ],
    ['another term', setLease({ term: t(3), phase: 'FENCED' }), 'StaleTerm'],
    [
      'KMS that gives no answer',
      (world) => {
        world.down.add('kms');
      },
      'LeaseUnreachable',
    ],
  ])('%s releases nothing', async (_, change, code) => {
    const world = fenced();
    change(world);
    const before = world.lease;
    await expect(call(world, releaseKey, input)).rejects.toMatchObject({ name: code });
    expect(world.lease).toEqual(before);
  });
  test.each<[string, object, object]>([
    ['an approval', {}, { watermark: { height: 107 } }],
    ['an approval that did not say so', { fewVantages: false }, { name: 'WatermarkUnknown' }],
    ['the approval of another term', { term: t(1) }, { name: 'WatermarkUnknown' }],
    ['that of another configuration', { config: 'other' }, { name: 'WatermarkUnknown' }],
  ])('a minority of the vantages, with %s', async (_, change, expected) => {
    const world = fenced();
    world.heads.push(null);
    const config = (await world.records.readConfig(v))?.hash ?? '';
    const approved = { ...driven, config, wayBack: false, probationMs: 0, fewVantages: true };
    await world.records.writeApprovedTerm(v, { ...approved, ...change });
    expect(await call(world, releaseKey, input).catch((error: unknown) => error)).toMatchObject(
      expected,
    );
  });
  test('after a lost response it returns the existing release', async () => {
    const world = fenced();
    world.loseReply = true;
    await expect(call(world, releaseKey, input)).rejects.toMatchObject({
      name: 'LeaseUnreachable',
    });
    expect(await call(world, releaseKey, input)).toMatchObject({ holder: birch });
    expect(world.lease?.version).toBe(3);
  });
});

describe('after the release', () => {
  const released = (): FakeWorld => {
    const world = new FakeWorld();
    world.lease = fencing({
      phase: 'RELEASED',
      evidence: proof(),
      holder: birch,
      releasedTerm: t(2),
    });
    return world;
  };
  const verifyInput = { ...driven, holder: birch, pass: 1, waitedMs: 0, baseline: null };
  test('verify sees signatures above its baseline from two vantages', async () => {
    const world = released();
    expect(await call(world, verify, verifyInput)).toMatchObject({
      state: 'pending',
      baseline: 100,
    });
    world.landed = true;
    expect(await call(world, verify, { ...verifyInput, baseline: 100 })).toMatchObject({
      state: 'signing',
      baseline: 100,
    });
    world.landed = false;
    expect(await call(world, verify, { ...verifyInput, waitedMs: 118_000 })).toMatchObject({
      state: 'exhausted',
    });
    world.head = null;
    expect(await call(world, verify, verifyInput)).toMatchObject({
      state: 'pending',
      baseline: null,
    });
  });
  test('settle returns the lease to HELD and records the failover', async () => {
    const world = released();
    expect(await call(world, settle, driven)).toEqual({
      sentence: wording(birch, 'hub-1'),
    });
    expect(world.lease?.phase).toBe('HELD');
    expect(await world.records.readHistory(v)).toEqual([
      { execution: 'one', atMs: 1_700_000_000_000 },
    ]);
  });
  test('rejoin ends as standby or quarantined, never with an error', async () => {
    const world = released();
    world.rejoinResult = { outcome: 'done', output: { ok: true } };
    expect(await call(world, rejoin, { ...driven, node: amber })).toMatchObject({
      state: 'rejoined',
    });
    world.rejoinResult = { outcome: 'pending' };
    expect(await call(world, rejoin, { ...driven, node: amber })).toMatchObject({
      state: 'quarantined',
    });
    world.powerState = 'stopped';
    expect(await call(world, rejoin, { ...driven, node: amber })).toMatchObject({
      state: 'quarantined',
      sentence: wording(),
    });
    world.powerState = 'running';
    world.down.add('ssm');
    expect(await call(world, rejoin, { ...driven, node: amber })).toMatchObject({
      state: 'quarantined',
    });
    expect(await call(world, rejoin, { ...driven, node: birch })).toMatchObject({
      state: 'quarantined',
      sentence: wording(),
    });
  });
  test('rejoin sends the node the bounds for its own watermark', async () => {
    const watermarks = {
      least: { kind: 'consensus', height: 90, round: 1, step: 2 },
      most: { kind: 'slot', slot: 102 },
    } as const;
    const getBounds = async (kind: 'stopped' | 'relinquished', node = amber) => {
      const world = released();
      world.lease = fencing({
        phase: 'HELD',
        holder: birch,
        watermark: watermarks.most,
        evidence: proof({ kind, node, watermark: watermarks.least }),
      });
      const deps = world.deps();
      const sent: unknown[] = [];
      deps.rejoinCommand.sendOnce = async ({ extraParameters: more }) => {
        sent.push(more);
        return 'c-2';
      };
      await call(world, rejoin, { ...driven, node: amber }, deps);
      return sent;
    };
    expect(await getBounds('stopped')).toEqual([{ Least: 'consensus-90-1-2', Most: 'slot-102' }]);
    // A guard may relinquish with the starting watermark of a term in which it never opened its
    // gate.
    expect(await getBounds('relinquished')).toEqual([{ Least: 'none', Most: 'slot-102' }]);
    expect(await getBounds('stopped', birch)).toEqual([{ Least: 'none', Most: 'slot-102' }]);
  });
  test('reinstate gives the holder a new term, once', async () => {
    const world = new FakeWorld();
    world.lease = fencing();
    world.loseReply = true;
    await expect(call(world, reinstate, { ...driven, holder: amber })).rejects.toMatchObject({
      name: 'LeaseUnreachable',
    });
    expect(await call(world, reinstate, { ...driven, holder: amber })).toMatchObject({
      term: 3,
      holder: amber,
    });
    expect(world.lease).toMatchObject({
      term: 3,
      phase: 'RELEASED',
      holder: amber,
      releasedTerm: 3,
      sealed: { node: amber, term: 3 },
    });
  });
  test('reinstate applies only to the holder', async () => {
    const world = new FakeWorld();
    world.lease = fencing();
    await expect(call(world, reinstate, { ...driven, holder: birch })).rejects.toMatchObject({
      name: 'StaleTerm',
    });
  });
});
