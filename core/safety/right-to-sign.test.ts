import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  amber,
  attempt,
  birch,
  fencing,
  makeLease,
  makeReport,
  run,
  t,
} from '../../test/support/core.ts';
import type { NodeId } from './ids.ts';
import { applyWrite, recordProof, release, settle, takeTerm, type Lease } from './lease.ts';
import { proveLapsed, proveRelinquished } from './proofs.ts';
import {
  maySign,
  createHoldState,
  onAdopted,
  onDeadline,
  onRead,
  onRelinquished,
  type HoldState,
} from './right-to-sign.ts';
import { durationMs, monotonicMs } from './time.ts';

const timing = { leaseMs: durationMs(15_000), stopMs: durationMs(3_000) };
const fresh = (): HoldState => createHoldState(amber, { relinquished: 0, highestTermSeen: 0 });
const holding = (): HoldState =>
  onRead(fresh(), { sentMs: monotonicMs(1_000), lease: makeLease() }, timing).state;

describe('a read of the lease', () => {
  test('lets the holder sign until the read was sent + lease − stop', () => {
    const step = onRead(fresh(), { sentMs: monotonicMs(1_000), lease: makeLease() }, timing);
    expect(step).toMatchObject({
      action: 'open',
      relinquish: null,
      state: { term: 1, deadlineMs: 13_000, highestTermSeen: 1 },
    });
    expect(maySign(step.state, monotonicMs(12_999))).toBe(true);
    expect(maySign(step.state, monotonicMs(13_000))).toBe(false);
  });
  test('a standby stays closed', () => {
    expect(
      onRead(
        createHoldState(birch, { relinquished: 0, highestTermSeen: 0 }),
        { sentMs: monotonicMs(0), lease: makeLease() },
        timing,
      ),
    ).toMatchObject({
      action: 'stay-closed',
      relinquish: null,
    });
  });
  test('a holder that sees itself being fenced closes, and must relinquish that term', () => {
    expect(
      onRead(holding(), { sentMs: monotonicMs(2_000), lease: fencing() }, timing),
    ).toMatchObject({
      action: 'close',
      relinquish: 2,
      state: { term: null, deadlineMs: null, highestTermSeen: 2 },
    });
  });
  test('a holder whose gate is already closed must relinquish the term too', () => {
    expect(onRead(fresh(), { sentMs: monotonicMs(2_000), lease: fencing() }, timing)).toMatchObject(
      {
        action: 'stay-closed',
        relinquish: 2,
      },
    );
  });
  test('a read of a term below the highest seen is ignored', () => {
    const closed = onRead(
      holding(),
      { sentMs: monotonicMs(2_000), lease: fencing() },
      timing,
    ).state;
    expect(
      onRead(closed, { sentMs: monotonicMs(3_000), lease: makeLease() }, timing),
    ).toMatchObject({
      action: 'ignore',
      state: closed,
    });
  });
  test('after a relinquish the gate never opens for that term, only for a later one', () => {
    const gone = onRelinquished(fresh(), t(2));
    expect(
      onRead(gone, { sentMs: monotonicMs(0), lease: fencing({ phase: 'RELEASED' }) }, timing)
        .action,
    ).toBe('stay-closed');
    expect(
      onRead(
        gone,
        { sentMs: monotonicMs(0), lease: makeLease({ term: t(3), phase: 'RELEASED' }) },
        timing,
      ).action,
    ).toBe('open');
  });
  test('a missing lease closes the gate', () => {
    expect(
      onRead(holding(), { sentMs: monotonicMs(2_000), lease: undefined }, timing),
    ).toMatchObject({
      action: 'close',
      relinquish: null,
    });
  });
  test('a new term for the same holder closes the gate first', () => {
    expect(
      onRead(
        holding(),
        { sentMs: monotonicMs(2_000), lease: makeLease({ term: t(3), phase: 'RELEASED' }) },
        timing,
      ).action,
    ).toBe('close');
  });
  test('a late response to an earlier read does not move the deadline back', () => {
    const later = onRead(
      holding(),
      { sentMs: monotonicMs(5_000), lease: makeLease() },
      timing,
    ).state;
    expect(
      onRead(later, { sentMs: monotonicMs(2_000), lease: makeLease() }, timing).state.deadlineMs,
    ).toBe(17_000);
  });
});

test('an expired deadline closes the gate and relinquishes nothing', () => {
  expect(onDeadline(holding(), monotonicMs(12_999)).action).toBe('keep');
  expect(onDeadline(holding(), monotonicMs(13_000))).toMatchObject({
    action: 'close',
    relinquish: null,
    state: { term: null },
  });
  expect(onDeadline(fresh(), monotonicMs(0)).action).toBe('stay-closed');
});

/** Two guards and one lease, with delayed responses in any order. */
test('two guards may never sign at the same time, with relinquished and lapsed as evidence', async () => {
  const move = fc.oneof(
    {
      weight: 4,
      arbitrary: fc.record({
        kind: fc.constant('read' as const),
        node: fc.constantFrom(amber, birch),
        delayMs: fc.integer({ min: 0, max: 20_000 }),
      }),
    },
    { weight: 3, arbitrary: fc.record({ kind: fc.constant('drive' as const) }) },
    {
      weight: 2,
      arbitrary: fc.record({
        kind: fc.constant('wait' as const),
        ms: fc.integer({ min: 1, max: 6_000 }),
      }),
    },
    {
      weight: 1,
      arbitrary: fc.record({
        kind: fc.constant('reboot' as const),
        node: fc.constantFrom(amber, birch),
      }),
    },
  );
  await fc.assert(
    fc.property(fc.array(move, { maxLength: 120 }), (moves) => {
      const world = {
        nowMs: 0,
        lease: makeLease(),
        tookMs: 0,
        relinquished: new Map<NodeId, number>(),
        armed: new Map<NodeId, number>([[amber, 1]]),
      };
      const holds = new Map<NodeId, HoldState>([
        [amber, fresh()],
        [birch, createHoldState(birch, { relinquished: 0, highestTermSeen: 0 })],
      ]);
      let responses: { at: number; node: NodeId; sentMs: number; lease: Lease; boot: number }[] =
        [];
      const boots = new Map<NodeId, number>();
      const drive = (): void => {
        const now = world.lease;
        const driven = { validator: now.validator, term: now.term, claim: now.claim };
        const id = attempt(`${now.term}/${now.phase}`);
        const write = (() => {
          if (now.phase === 'HELD') {
            return takeTerm(now, {
              claim: run(`x${now.term}`),
              candidate: now.holder === amber ? birch : amber,
              attempt: id,
            });
          }
          if (now.phase === 'FENCED') {
            return release(driven, { candidate: now.candidate, attempt: id });
          }
          if (now.phase === 'RELEASED') return settle(driven, { attempt: id });
          const given = world.relinquished.get(now.holder);
          const report = makeReport({
            node: now.holder,
            armedTerm: t(world.armed.get(now.holder) ?? 1),
            ...(given === undefined ? {} : { relinquished: { term: t(given), watermark: null } }),
          });
          const found = [
            proveRelinquished(now, report, { atMs: 0 }),
            proveLapsed(now, report, {
              waitedMs: world.nowMs - world.tookMs,
              timing: { drift: 0.05, marginMs: durationMs(1) },
              atMs: 0,
            }),
          ].find((proof) => proof.outcome === 'proof');
          return found?.outcome === 'proof'
            ? recordProof(driven, { evidence: found.evidence, attempt: id })
            : null;
        })();
        if (!write) return;
        if (write.transition === 'TakeTerm') world.tookMs = world.nowMs;
        const result = applyWrite(now, write);
        if (result.outcome === 'done') world.lease = result.lease;
      };
      const deliverResponses = (): void => {
        const due = responses.filter(({ at }) => at <= world.nowMs);
        responses = responses.filter(({ at }) => at > world.nowMs);
        for (const { node, sentMs, lease, boot } of due) {
          if ((boots.get(node) ?? 0) !== boot) continue;
          const step = onRead(
            holds.get(node) as HoldState,
            { sentMs: monotonicMs(sentMs), lease },
            timing,
          );
          holds.set(node, step.state);
          if (step.action === 'open' && step.state.term !== null) {
            world.armed.set(node, step.state.term);
          }
          if (step.relinquish !== null) {
            world.relinquished.set(node, step.relinquish);
            holds.set(node, onRelinquished(step.state, step.relinquish));
          }
        }
      };
      for (const move of moves) {
        if (move.kind === 'drive') drive();
        else if (move.kind === 'wait') world.nowMs += move.ms;
        else if (move.kind === 'reboot') {
          boots.set(move.node, (boots.get(move.node) ?? 0) + 1);
          holds.set(
            move.node,
            createHoldState(move.node, {
              relinquished: world.relinquished.get(move.node) ?? 0,
              highestTermSeen: 0,
            }),
          );
        } else {
          responses.push({
            at: world.nowMs + move.delayMs,
            node: move.node,
            sentMs: world.nowMs,
            lease: world.lease,
            boot: boots.get(move.node) ?? 0,
          });
        }
        deliverResponses();
        const signers = [...holds.values()].filter((state) =>
          maySign(state, monotonicMs(world.nowMs)),
        );
        expect(
          signers.length,
          JSON.stringify({ at: world.nowMs, lease: world.lease }),
        ).toBeLessThanOrEqual(1);
      }
    }),
    { numRuns: 3_000 },
  );
});

test('an adopted term gives an armed guard no right, and the next read keeps or ends it', () => {
  const nowMs = monotonicMs(1_000);
  const adopted = onAdopted(fresh(), t(1), nowMs);
  const read = (lease: Lease) => onRead(adopted, { sentMs: nowMs, lease }, timing).action;
  expect(maySign(adopted, nowMs)).toBe(false);
  expect([read(makeLease()), read(fencing())]).toEqual(['keep', 'close']);
});
