import { planLowering, type LoweringInput } from '../../../core/failover/lower-floor.ts';
import type { EvidenceKind } from '../../../core/safety/evidence.ts';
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
import {
  appendVotes,
  findVotes,
  findVotesInLeaseWatermark,
  type RecordedVote,
} from '../../../core/safety/recorded-votes.ts';
import {
  covers,
  computeStartingWatermark,
  getHeight,
  maxWatermark,
  isSameWatermark,
  checkDuty,
  encodeWatermark,
  type LastDuty,
  type Watermark,
} from '../../../core/safety/watermark.ts';
import { attempt, makeLease, proof, reportOf, run } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { idOf, indexOf, nameOf } from './fence/world.ts';
import { replaced } from './intern.ts';

/**
 * A chain that makes no block without this validator. No duty is signed twice, also where people
 * lower a floor; and the chain can come back from every state, unless the only disk that holds a
 * recorded vote is lost.
 */

export interface NeededScope {
  readonly terms: number;
  readonly heights: number;
  /**
   * `person`: whoever lowers the floor is wrong about the vote that nobody has seen. `own`: a lower
   * floor is taken for all that this disk knows. `unlogged`: a new term drops the proof without logging its
   * vote.
   */
  readonly broken: 'person' | 'own' | 'unlogged' | null;
}

interface Signer {
  /** What its watermark stands at; without content it is a floor. */
  readonly disk: LastDuty | null;
  /** The last duty that it has signed itself. */
  readonly own: LastDuty | null;
  readonly open: boolean;
}

interface Vote {
  readonly by: number;
  readonly content: string;
}

/** What a guard reported when it last relinquished. */
interface Relinquish {
  readonly mark: Watermark;
  /** The vote in its handover. */
  readonly vote: Watermark | null;
}

interface World {
  readonly lease: Lease;
  readonly signers: readonly Signer[];
  readonly head: number;
  /** The vote of the height after the head, which has not got out. */
  readonly vote: Vote | null;
  /** What the holder before has handed over. */
  readonly handed: LastDuty | null;
  readonly words: readonly (Relinquish | null)[];
  readonly log: readonly RecordedVote[];
  /** The node whose proof first named `vote`. Only the checker reads it. */
  readonly recordedBy: number | null;
  /** The floor from which this term was lowered. */
  readonly lowered: Watermark | null;
}

const newDisk: Signer = { disk: null, own: null, open: false };
const first = 10;
const margin = 2;
const contents = ['x', 'y'] as const;
const markAt = (height: number): Watermark => ({ kind: 'consensus', height, round: 0, step: 3 });
const one = run('one');
const named = (lease: Lease, what: string) => attempt(`one/${what}/${lease.term}`);
const drivenOf = (lease: Lease) => ({ validator: lease.validator, term: lease.term, claim: one });

const written = (lease: Lease, write: LeaseWrite): Lease => {
  const outcome = applyWrite(lease, write);
  if (outcome.outcome !== 'done') {
    throw new Error(`${write.transition} was refused: the model sends only what the lease allows`);
  }
  return outcome.lease;
};

const closed = (signers: readonly Signer[]): readonly Signer[] =>
  signers.map((signer) => ({ ...signer, open: false }));

const floorOf = ({ lease, head }: World): Watermark | null =>
  computeStartingWatermark({
    before: lease.watermark ?? null,
    duty: { kind: 'consensus' },
    evidence: lease.evidence ?? {},
    head,
    margin,
  });

/** What Baton reads of the guards. */
const reportsOf = ({ lease, words }: World): LoweringInput['reports'] =>
  Object.fromEntries(
    words.flatMap((word, index) => {
      if (word === null) return [];
      const handover = word.vote && { term: lease.term, bytes: btoa(JSON.stringify(word.vote)) };
      const relinquished = {
        term: lease.term,
        watermark: word.mark,
        ...(handover && { handover }),
      };
      return [[idOf(index), reportOf({ node: idOf(index), relinquished })]];
    }),
  );

/** The log after `logVotes`, which precedes each write that drops the proof. */
const logVotes = (world: World, { broken }: NeededScope): World['log'] => {
  if (broken === 'unlogged') return world.log;
  const votes = findVotes(world.lease, Object.values(reportsOf(world)));
  return appendVotes(world.log, [...votes, ...findVotesInLeaseWatermark(world.lease)]) ?? world.log;
};

const moveSteps = (world: World, scope: NeededScope): Step<World>[] => {
  const { lease, signers } = world;
  const holder = indexOf(lease.holder);
  const steps: Step<World>[] = [];
  if (lease.phase === 'RELEASED' && lease.term > 1) {
    steps.push({
      say: () => 'The lease is settled.',
      to: {
        ...world,
        lease: written(lease, settle(drivenOf(lease), { attempt: named(lease, 'Settle') })),
      },
    });
  }
  if (lease.phase !== 'FENCING' && lease.term < scope.terms) {
    const by = { claim: one, candidate: idOf(1 - holder), attempt: named(lease, 'TakeTerm') };
    steps.push({
      say: () => `Term ${lease.term + 1} is taken from ${nameOf(lease.holder)}.`,
      kind: 'operator',
      to: { ...world, lease: written(lease, takeTerm(lease, by)), log: logVotes(world, scope) },
    });
  }
  if (lease.phase === 'FENCING') {
    const disk = signers[holder]?.disk ?? null;
    const fence = (kind: EvidenceKind, mark: Watermark | null): Lease => {
      const evidence = proof({
        kind,
        node: lease.holder,
        term: lease.term,
        ...(mark === null ? {} : { watermark: mark }),
      });
      return written(
        lease,
        recordProof(drivenOf(lease), { evidence, attempt: named(lease, 'RecordProof') }),
      );
    };
    const known = maxWatermark(disk?.watermark ?? null, lease.watermark ?? null);
    const handed = disk !== null && disk.content !== '' ? disk : null;
    const namesVote = handed !== null && isSameWatermark(handed.watermark, markAt(world.head + 1));
    const recordedBy = world.recordedBy ?? (namesVote ? holder : null);
    const word = disk && known && { mark: known, vote: handed?.watermark ?? null };
    steps.push(
      {
        say: () => `${nameOf(lease.holder)} is fenced, and hands its record over.`,
        to: {
          ...world,
          lease: fence('relinquished', known),
          signers: closed(signers),
          handed,
          words: replaced(world.words, holder, word),
          recordedBy,
        },
      },
      {
        say: () => `${nameOf(lease.holder)} is stopped, and the proof names its watermark.`,
        kind: 'trouble',
        to: {
          ...world,
          lease: fence('stopped', disk?.watermark ?? null),
          signers: closed(signers),
          handed: null,
          recordedBy,
        },
      },
      {
        say: () => `${nameOf(lease.holder)} is fenced, and its record is gone with it.`,
        kind: 'trouble',
        to: { ...world, lease: fence('powered-off', null), signers: closed(signers), handed: null },
      },
    );
  }
  const floor = lease.phase === 'FENCED' ? floorOf(world) : null;
  if (floor !== null) {
    const handover = world.handed === null ? {} : { handover: 'eA==' };
    const sealed = {
      node: lease.candidate,
      term: lease.term,
      box: '',
      dataKey: '',
      grantToken: '',
      ...handover,
    };
    const by = {
      candidate: lease.candidate,
      watermark: floor,
      sealed,
      attempt: named(lease, 'Release'),
    };
    steps.push({
      say: () =>
        `The key is released to ${nameOf(lease.candidate)}, with floor ${getHeight(floor)}.`,
      to: { ...world, lease: written(lease, release(drivenOf(lease), by)), lowered: null },
    });
  }
  return steps;
};

/** The holder loses its disk, gives its term up, and gets a new one without any proof. */
const lostSteps = (world: World, scope: NeededScope): Step<World>[] => {
  const { lease, signers } = world;
  if (lease.phase !== 'RELEASED' || lease.term + 2 > scope.terms) return [];
  const taken = written(
    lease,
    takeTerm(lease, { claim: one, candidate: lease.holder, attempt: named(lease, 'TakeTerm') }),
  );
  const floor = floorOf({ ...world, lease: taken });
  if (floor === null) return [];
  const after = written(
    taken,
    reinstate(drivenOf(taken), {
      holder: lease.holder,
      watermark: floor,
      attempt: named(taken, 'Reinstate'),
    }),
  );
  const holder = indexOf(lease.holder);
  return [
    {
      say: () => `${nameOf(lease.holder)} loses its disk, and begins again in term ${after.term}.`,
      kind: 'trouble',
      to: {
        ...world,
        lease: after,
        signers: replaced(closed(signers), holder, newDisk),
        handed: null,
        words: replaced(world.words, holder, null),
        log: logVotes(world, scope),
        lowered: null,
      },
    },
  ];
};

/**
 * Two people answer for it: the vote that no record tells of, if there is one, has burned with its
 * machine.
 */
const lowerSteps = (world: World, scope: NeededScope): Step<World>[] => {
  const { terms, broken } = scope;
  const { lease, head, vote } = world;
  if ((lease.phase !== 'HELD' && lease.phase !== 'RELEASED') || lease.term + 2 > terms) return [];
  const found = planLowering({
    lease,
    awaited: markAt(head + 1),
    head,
    reports: reportsOf(world),
    earlierVotes: world.log,
  });
  if ('why' in found) return [];
  const { from, to } = found.lower;
  const taken = written(
    lease,
    takeTerm(lease, { claim: one, candidate: lease.holder, attempt: named(lease, 'TakeTerm') }),
  );
  const after = written(
    taken,
    reinstate(drivenOf(taken), {
      holder: lease.holder,
      watermark: to,
      attempt: named(taken, 'Reinstate'),
    }),
  );
  const own = world.signers[indexOf(lease.holder)]?.own;
  const isKnown = world.recordedBy !== null || (own && covers(own.watermark, markAt(head + 1)));
  const burned = broken !== 'person' && !isKnown;
  const signers = closed(world.signers).map((signer) =>
    burned && signer.own && covers(signer.own.watermark, markAt(head + 1)) ? newDisk : signer,
  );
  return [
    {
      say: () =>
        `Two people lower the floor of ${nameOf(lease.holder)} from ${getHeight(from)} to below ${head + 1}.`,
      kind: 'resort',
      to: {
        ...world,
        lease: after,
        signers,
        vote: burned ? null : vote,
        handed: null,
        log: logVotes(world, scope),
        lowered: from,
      },
    },
  ];
};

const opened = (
  { lease, handed, lowered }: World,
  signer: Signer,
  broken: NeededScope['broken'],
): Signer => {
  const floor = lease.watermark ?? null;
  const known = signer.disk;
  if (floor === null) return { ...signer, open: true };
  if (
    lowered !== null &&
    known !== null &&
    known.content === '' &&
    isSameWatermark(known.watermark, lowered)
  ) {
    const own =
      signer.own !== null && covers(signer.own.watermark, floor) && broken !== 'own'
        ? signer.own
        : null;
    return { ...signer, open: true, disk: own ?? { watermark: floor, content: '' } };
  }
  const raised = maxWatermark(known?.watermark ?? null, floor) ?? floor;
  const disk =
    known !== null && isSameWatermark(raised, known.watermark)
      ? known
      : { watermark: raised, content: '' };
  if (
    handed === null ||
    !isSameWatermark(handed.watermark, floor) ||
    !isSameWatermark(disk.watermark, floor)
  ) {
    return { ...signer, open: true, disk };
  }
  const agree = disk.content === '' || disk.content === handed.content;
  return { ...signer, open: true, disk: agree ? handed : { watermark: floor, content: '' } };
};

const signSteps = (world: World, { broken }: NeededScope): Step<World>[] => {
  const { lease, signers, head, vote } = world;
  const index = indexOf(lease.holder);
  const signer = signers[index];
  if (!signer || (lease.phase !== 'HELD' && lease.phase !== 'RELEASED')) return [];
  if (!signer.open) {
    return [
      {
        say: () => `${nameOf(lease.holder)} opens its gate.`,
        to: { ...world, signers: replaced(signers, index, opened(world, signer, broken)) },
      },
    ];
  }
  return contents.flatMap((content): Step<World>[] => {
    const duty: LastDuty = { watermark: markAt(head + 1), content };
    const verdict = checkDuty({
      last: signer.disk,
      startingWatermark: lease.watermark ?? null,
      duty,
    });
    if (verdict === 'refuse') return [];
    const wrong =
      vote !== null && vote.content !== content
        ? `Height ${head + 1} is signed twice: ${vote.content}, and now ${content}.`
        : null;
    return [
      {
        say: () =>
          `${nameOf(lease.holder)} ${verdict === 'repeat' ? 'gives its signature again for' : 'signs'} height ${head + 1} (${content}).`,
        to: {
          ...world,
          signers: replaced(signers, index, { ...signer, disk: duty, own: duty }),
          vote: { by: index, content },
        },
        wrong,
      },
    ];
  });
};

/** Only with the validator's vote: one that was sent by a node which runs gets out of itself. */
const blockSteps = (world: World, { heights }: NeededScope): Step<World>[] => {
  const { vote, head, signers } = world;
  if (vote === null || head >= first + heights) return [];
  const runs = signers[vote.by]?.open === true;
  return [
    {
      say: () => `The vote gets out, and block ${head + 1} is made.`,
      kind: runs ? 'itself' : 'trouble',
      to: { ...world, head: head + 1, vote: null, recordedBy: null },
    },
  ];
};

export const neededModel = (name: string, scope: NeededScope): Model<World> => ({
  name,
  initial: {
    lease: makeLease({ phase: 'RELEASED', watermark: markAt(first) }),
    signers: [newDisk, newDisk],
    head: first,
    vote: null,
    handed: null,
    words: [null, null],
    log: [],
    recordedBy: null,
    lowered: null,
  },
  steps: (world) => [
    ...moveSteps(world, scope),
    ...lostSteps(world, scope),
    ...lowerSteps(world, scope),
    ...signSteps(world, scope),
    ...blockSteps(world, scope),
  ],
  wrong: () => null,
  encode: ({ lease, signers, head, vote, handed, words, log, recordedBy, lowered }) => {
    const duty = (one: LastDuty | null): string =>
      one === null ? '' : `${encodeWatermark(one.watermark)}${one.content}`;
    const mark = (one: Watermark | null | undefined): string => (one ? encodeWatermark(one) : '');
    return [
      ...[
        lease.term,
        lease.holder,
        lease.phase,
        lease.candidate,
        mark(lease.watermark),
        mark(lease.evidence?.watermark),
        lease.evidence?.watermark && lease.evidence.node,
      ],
      ...signers.map(({ disk, own, open }) => `${duty(disk)}/${duty(own)}/${open}`),
      ...[
        head,
        vote === null ? '' : `${vote.by}${vote.content}`,
        duty(handed),
        ...words.map((word) => `${mark(word?.mark)}/${mark(word?.vote)}`),
        // A vote for a decided height blocks nothing any more.
        log
          .filter(({ watermark }) => getHeight(watermark) > head)
          .map(({ node, watermark }) => `${node}${mark(watermark)}`)
          .join(),
        recordedBy,
        mark(lowered),
      ],
    ].join(';');
  },
});

/** The disk that could repeat a recorded vote is lost. Baton then offers no way on, by design. */
export const isVoteLost = (state: unknown): boolean => {
  const { recordedBy, signers, head } = state as World;
  if (recordedBy === null) return false;
  const own = signers[recordedBy]?.own;
  return !own || !covers(own.watermark, markAt(head + 1));
};

/** More than any way back takes. */
const most = 20;

/**
 * Steps until the next block when nothing more goes wrong, people doing what is left to them; null
 * when there is no such way.
 */
export const stepsToBlock = (state: unknown, scope: NeededScope): number | null => {
  const from = state as World;
  // People always have another term.
  const model = neededModel('heal', {
    ...scope,
    terms: from.lease.term + 4,
    heights: scope.heights + 1,
  });
  const seen = new Set([model.encode(from)]);
  let layer = [from];
  for (let steps = 1; steps <= most && layer.length > 0; steps += 1) {
    const next: World[] = [];
    for (const world of layer) {
      for (const { to, kind } of model.steps(world)) {
        if (kind === 'trouble' || seen.has(model.encode(to))) continue;
        if (to.head > from.head) return steps;
        seen.add(model.encode(to));
        next.push(to);
      }
    }
    layer = next;
  }
  return null;
};
