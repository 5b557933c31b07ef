import {
  applyWrite,
  recordProof,
  reinstate,
  release,
  settle,
  takeTerm,
  type Lease,
  type LeaseWrite,
} from '../../../core/safety/lease.ts';
import { chooseStartingWatermark } from '../../../core/safety/starting-watermark.ts';
import {
  compareWatermarks,
  getHeight,
  maxWatermark,
  checkDuty,
  type LastDuty,
  type Watermark,
} from '../../../core/safety/watermark.ts';
import { attempt, makeLease, proof, run } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { getNodeId, getNodeIndex, getNodeName, nodeNames } from './fence/world.ts';
import { replaceAt } from './intern.ts';

/**
 * Which node signs which duty. This model assumes that the fence works, which the fence scopes
 * show. Only the holder signs, and its node requests any duty near the head, with any content, as a
 * lagging node does. No holder may sign a duty that an earlier one may have signed.
 */

export interface WatermarkScope {
  readonly nodes: 2 | 3;
  readonly terms: number;
  readonly heights: number;
  readonly chain: 'cometbft' | 'systemd';
  /**
   * How many heights the vantages may lag behind the head. `margin` is what the policy adds to
   * their head.
   */
  readonly lag: number;
  readonly margin: number;
  /**
   * Set if approvers accept an estimate from one vantage and the candidate's height. One of the two
   * lags by at most `lag`, and the other by any amount.
   */
  readonly few?: { readonly lag: number; readonly maxLag: number; readonly isNarrow?: true };
  /**
   * The rule to break.
   * - `floor`: a new term has no starting watermark.
   * - `record-lost`: a holder that lost its record continues in the same term.
   */
  readonly broken: 'floor' | 'record-lost' | null;
}

interface Signer {
  /** The last duty on disk, or null. */
  readonly disk: LastDuty | null;
  readonly open: boolean;
  /** True if it has signed in the current term. */
  readonly began: boolean;
}

interface World {
  readonly lease: Lease;
  readonly signers: readonly Signer[];
  /** The highest height that has a block. */
  readonly head: number;
  /** The signer and content of each signed height. */
  readonly signed: Readonly<Record<number, string>>;
}

const firstHeight = 10;
const watermarkAt = (scope: WatermarkScope, height: number): Watermark =>
  scope.chain === 'cometbft'
    ? { kind: 'consensus', height, round: 0, step: 3 }
    : { kind: 'slot', slot: height };

const claim = run('one');
const attemptFor = (lease: Lease, transition: string) => attempt(`one/${transition}/${lease.term}`);
const getOwner = (lease: Lease) => ({ validator: lease.validator, term: lease.term, claim });

const applyChecked = (world: World, write: LeaseWrite): { lease: Lease; wrong: string | null } => {
  const outcome = applyWrite(world.lease, write);
  if (outcome.outcome !== 'done') {
    throw new Error(`${write.transition} was refused: the model sends only what the lease allows`);
  }
  const [before, after] = [world.lease.watermark, outcome.lease.watermark];
  const fell = before && (!after || compareWatermarks(after, before) < 0);
  return {
    lease: outcome.lease,
    wrong: fell
      ? `The watermark of the lease fell from ${getHeight(before)} in ${write.transition}.`
      : null,
  };
};

const listPartialViews = ({ head }: World, { few, margin }: WatermarkScope) => {
  if (!few) return [];
  const lags = Array.from({ length: few.lag + few.maxLag + 2 }, (_, lag) => lag);
  return lags.flatMap((vantageLag) =>
    lags
      .filter((nodeLag) => Math.min(vantageLag, nodeLag) <= few.lag)
      .map((nodeLag) => ({
        // Taken for a majority's head, it gets the usual margin.
        head: few.isNarrow ? head - vantageLag : null,
        minority: { head: head - vantageLag, mayEstimate: true },
        nodes: { heights: [head - nodeLag], maxLag: few.maxLag },
        margin,
      })),
  );
};

/** The possible starting watermarks of a new term: one for each head that the vantages may show. */
const listStartingWatermarks = (world: World, scope: WatermarkScope): (Watermark | null)[] => {
  if (scope.broken === 'floor') return [null];
  // Null means that too few vantages responded.
  const heads = [...Array.from({ length: scope.lag + 1 }, (_, lag) => world.head - lag), null];
  const before = world.lease.watermark ?? null;
  const views = heads.map((head) => ({ head, margin: scope.margin }));
  const candidates = [...views, ...listPartialViews(world, scope)].map(
    (view) =>
      chooseStartingWatermark({
        before,
        duty: { kind: scope.chain === 'cometbft' ? 'consensus' : 'slot' },
        record: world.lease.evidence?.watermark,
        signedAbove: false,
        ...view,
      }).watermark,
  );
  return candidates.filter(
    (candidate, index) =>
      candidate !== null &&
      candidates.findIndex(
        (other) => other !== null && compareWatermarks(other, candidate) === 0,
      ) === index,
  );
};

const closeGates = (world: World): readonly Signer[] =>
  world.signers.map((signer) => ({ ...signer, open: false, began: false }));

const leaseSteps = (world: World, scope: WatermarkScope): Step<World>[] => {
  const { lease } = world;
  const steps: Step<World>[] = [];
  const add = (description: string, write: LeaseWrite, signers = world.signers): void => {
    const { lease: after, wrong: violation } = applyChecked(world, write);
    steps.push({
      describe: () => description,
      to: { ...world, lease: after, signers },
      wrong: violation,
    });
  };
  if (lease.phase !== 'FENCING' && lease.phase !== 'FENCED' && lease.term < scope.terms) {
    for (const index of world.signers.keys()) {
      const candidate = getNodeId(index);
      if (candidate === lease.holder) continue;
      add(
        `Term ${lease.term + 1} is taken: from ${getNodeName(lease.holder)} to ${getNodeName(candidate)}.`,
        takeTerm(lease, { claim, candidate, attempt: attemptFor(lease, 'TakeTerm') }),
      );
    }
  }
  if (lease.phase === 'FENCING') {
    const holder = getNodeIndex(lease.holder);
    const own = world.signers[holder]?.disk?.watermark ?? null;
    const exact = own === null ? null : maxWatermark(own, lease.watermark ?? null);
    const closed = closeGates(world);
    const fenced = { node: lease.holder, term: lease.term };
    const proofWith = (watermark: Watermark | null) => ({
      evidence: proof({ ...fenced, ...(watermark === null ? {} : { watermark }) }),
      attempt: attemptFor(lease, 'RecordProof'),
    });
    // A daemon's guard has no record of the last duty. On CometBFT the guard keeps that record
    // itself.
    if (exact !== null && scope.chain === 'cometbft') {
      add(
        `${getNodeName(lease.holder)} is fenced, and tells its last duty: ${getHeight(exact)}.`,
        recordProof(getOwner(lease), proofWith(exact)),
        closed,
      );
    }
    add(
      `${getNodeName(lease.holder)} is fenced; nobody knows its last duty.`,
      recordProof(getOwner(lease), proofWith(null)),
      closed,
    );
  }
  for (const startingWatermark of lease.phase === 'FENCED' || lease.phase === 'FENCING'
    ? listStartingWatermarks(world, scope)
    : []) {
    const label = startingWatermark === null ? 'no floor' : `floor ${getHeight(startingWatermark)}`;
    const fields = startingWatermark === null ? {} : { watermark: startingWatermark };
    if (lease.phase === 'FENCED') {
      add(
        `The key is released to ${getNodeName(lease.candidate)} with ${label}.`,
        release(getOwner(lease), {
          candidate: lease.candidate,
          ...fields,
          attempt: attemptFor(lease, 'Release'),
        }),
      );
    }
    if (lease.term < scope.terms) {
      add(
        `${getNodeName(lease.holder)} is reinstated with ${label}.`,
        reinstate(getOwner(lease), {
          holder: lease.holder,
          ...fields,
          attempt: attemptFor(lease, 'Reinstate'),
        }),
        closeGates(world),
      );
    }
  }
  if (lease.phase === 'RELEASED' && lease.term > 1) {
    add('The lease is settled.', settle(getOwner(lease), { attempt: attemptFor(lease, 'Settle') }));
  }
  return steps;
};

const signSteps = (world: World, scope: WatermarkScope): Step<World>[] => {
  const { lease } = world;
  const index = getNodeIndex(lease.holder);
  const signer = world.signers[index];
  if (!signer || (lease.phase !== 'HELD' && lease.phase !== 'RELEASED')) return [];
  const name = nodeNames[index] ?? '';
  const steps: Step<World>[] = [];
  const withSigner = (after: Signer): readonly Signer[] => replaceAt(world.signers, index, after);
  const startingWatermark = lease.watermark ?? null;
  // A daemon's record does not outlive its stop, so only the starting watermark restrains it.
  const known = scope.chain === 'systemd' && !signer.began ? null : signer.disk;
  const refusesToReopen = signer.began && signer.disk === null && scope.broken !== 'record-lost';
  if (!signer.open && !refusesToReopen) {
    const raised = maxWatermark(known?.watermark ?? null, startingWatermark);
    const disk =
      raised === null
        ? null
        : raised === known?.watermark
          ? known
          : { watermark: raised, content: '' };
    steps.push({
      describe: () => `${name} opens its gate.`,
      to: { ...world, signers: withSigner({ ...signer, disk, open: true }) },
    });
  }
  if (signer.open) {
    for (
      let height = Math.max(firstHeight, world.head - 1);
      height <= world.head + 1;
      height += 1
    ) {
      for (const content of ['x', 'y']) {
        const duty: LastDuty = {
          watermark: watermarkAt(scope, height),
          content: `${name} ${content}`,
        };
        if (checkDuty({ last: signer.disk, startingWatermark, duty }) !== 'sign') continue;
        const before = world.signed[height];
        const violation =
          before !== undefined && before !== duty.content
            ? `Height ${height} is signed twice: ${before}, and now ${duty.content}.`
            : null;
        const after: Signer = { ...signer, disk: duty, began: true };
        steps.push({
          describe: () => `${name} signs height ${height} (content ${content}).`,
          to: {
            ...world,
            signers: withSigner(after),
            signed: { ...world.signed, [height]: duty.content },
          },
          wrong: violation,
        });
      }
    }
    steps.push({
      describe: () => `${name} closes and starts anew.`,
      to: { ...world, signers: withSigner({ ...signer, open: false }) },
    });
  }
  // A daemon keeps its own record. The model assumes that it does not lose it.
  if (signer.disk !== null && scope.chain === 'cometbft') {
    steps.push({
      describe: () => `${name} loses its record of the last duty.`,
      to: { ...world, signers: withSigner({ ...signer, disk: null, open: false }) },
    });
  }
  return steps;
};

export const watermarkModel = (name: string, scope: WatermarkScope): Model<World> => ({
  name,
  initial: {
    lease: makeLease({ phase: 'RELEASED', watermark: watermarkAt(scope, firstHeight + 1) }),
    signers: Array.from({ length: scope.nodes }, () => ({ disk: null, open: false, began: false })),
    head: firstHeight,
    signed: {},
  },
  steps: (world) => [
    ...leaseSteps(world, scope),
    ...signSteps(world, scope),
    ...(world.head < firstHeight + scope.heights
      ? [
          {
            describe: () => `Block ${world.head + 1} is made.`,
            to: { ...world, head: world.head + 1 },
          },
        ]
      : []),
  ],
  wrong: () => null,
  encode: ({ lease, signers, head, signed }) =>
    [
      lease.term,
      lease.holder,
      lease.phase,
      lease.candidate,
      lease.watermark ? getHeight(lease.watermark) : '',
      lease.evidence?.watermark ? getHeight(lease.evidence.watermark) : '',
      ...signers.map(
        ({ disk, open, began }) =>
          `${disk ? `${getHeight(disk.watermark)}${disk.content}` : ''}/${open}/${began}`,
      ),
      head,
      JSON.stringify(signed),
    ].join(';'),
});
