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
import { chooseStartingWatermark } from '../../../core/safety/starting-watermark.ts';
import {
  covers,
  getHeight,
  maxWatermark,
  isSameWatermark,
  checkDuty,
  encodeWatermark,
  type LastDuty,
  type Watermark,
} from '../../../core/safety/watermark.ts';
import { attempt, makeLease, proof, makeReport, run } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { getNodeId, getNodeIndex, getNodeName } from './fence/world.ts';
import { replaceAt } from './intern.ts';

/**
 * A chain that cannot make a block without this validator. No duty may be signed twice, even if
 * operators lower the starting watermark. The chain must be able to recover from every state,
 * unless the only disk with a recorded vote is lost.
 */

export interface NeededScope {
  readonly terms: number;
  readonly heights: number;
  /**
   * The rule to break.
   * - `person`: the operators who lower the watermark are wrong about an unseen vote.
   * - `own`: the guard lowers its watermark below its own votes.
   * - `unlogged`: a new term drops the proof without logging its vote.
   */
  readonly broken: 'person' | 'own' | 'unlogged' | null;
}

interface Signer {
  /** Its watermark on disk. One without content is a starting watermark, not a vote. */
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
  /** The vote for the height after the head, which has not reached the network. */
  readonly vote: Vote | null;
  /** The previous holder's handover. */
  readonly handed: LastDuty | null;
  readonly words: readonly (Relinquish | null)[];
  readonly log: readonly RecordedVote[];
  /** The node whose proof first named `vote`. Only the checker reads it. */
  readonly recordedBy: number | null;
  /** The starting watermark from which this term's was lowered. */
  readonly lowered: Watermark | null;
}

const newDisk: Signer = { disk: null, own: null, open: false };
const firstHeight = 10;
const margin = 2;
const contents = ['x', 'y'] as const;
const precommitAt = (height: number): Watermark => ({
  kind: 'consensus',
  height,
  round: 0,
  step: 3,
});
const claim = run('one');
const attemptFor = (lease: Lease, transition: string) => attempt(`one/${transition}/${lease.term}`);
const getOwner = (lease: Lease) => ({ validator: lease.validator, term: lease.term, claim });

const applyOrThrow = (lease: Lease, write: LeaseWrite): Lease => {
  const outcome = applyWrite(lease, write);
  if (outcome.outcome !== 'done') {
    throw new Error(`${write.transition} was refused: the model sends only what the lease allows`);
  }
  return outcome.lease;
};

const closeGates = (signers: readonly Signer[]): readonly Signer[] =>
  signers.map((signer) => ({ ...signer, open: false }));

const getStartingWatermark = ({ lease, head }: World): Watermark | null =>
  chooseStartingWatermark({
    before: lease.watermark ?? null,
    duty: { kind: 'consensus' },
    record: lease.evidence?.watermark,
    signedAbove: false,
    head,
    margin,
  }).watermark;

/** The guards' reports, as Baton reads them. */
const buildReports = ({ lease, words }: World): LoweringInput['reports'] =>
  Object.fromEntries(
    words.flatMap((relinquish, index) => {
      if (relinquish === null) return [];
      const handover = relinquish.vote && {
        term: lease.term,
        bytes: btoa(JSON.stringify(relinquish.vote)),
      };
      const relinquished = {
        term: lease.term,
        watermark: relinquish.mark,
        ...(handover && { handover }),
      };
      return [[getNodeId(index), makeReport({ node: getNodeId(index), relinquished })]];
    }),
  );

/** The log after `logVotes`, which precedes each write that drops the proof. */
const logVotes = (world: World, { broken }: NeededScope): World['log'] => {
  if (broken === 'unlogged') return world.log;
  const votes = findVotes(world.lease, Object.values(buildReports(world)));
  return appendVotes(world.log, [...votes, ...findVotesInLeaseWatermark(world.lease)]) ?? world.log;
};

const moveSteps = (world: World, scope: NeededScope): Step<World>[] => {
  const { lease, signers } = world;
  const holder = getNodeIndex(lease.holder);
  const steps: Step<World>[] = [];
  if (lease.phase === 'RELEASED' && lease.term > 1) {
    steps.push({
      describe: () => 'The lease is settled.',
      to: {
        ...world,
        lease: applyOrThrow(
          lease,
          settle(getOwner(lease), { attempt: attemptFor(lease, 'Settle') }),
        ),
      },
    });
  }
  if (lease.phase !== 'FENCING' && lease.term < scope.terms) {
    const options = {
      claim,
      candidate: getNodeId(1 - holder),
      attempt: attemptFor(lease, 'TakeTerm'),
    };
    steps.push({
      describe: () => `Term ${lease.term + 1} is taken from ${getNodeName(lease.holder)}.`,
      kind: 'operator',
      to: {
        ...world,
        lease: applyOrThrow(lease, takeTerm(lease, options)),
        log: logVotes(world, scope),
      },
    });
  }
  if (lease.phase === 'FENCING') {
    const disk = signers[holder]?.disk ?? null;
    const fence = (kind: EvidenceKind, lastDuty: Watermark | null): Lease => {
      const evidence = proof({
        kind,
        node: lease.holder,
        term: lease.term,
        ...(lastDuty === null ? {} : { watermark: lastDuty }),
      });
      return applyOrThrow(
        lease,
        recordProof(getOwner(lease), { evidence, attempt: attemptFor(lease, 'RecordProof') }),
      );
    };
    const known = maxWatermark(disk?.watermark ?? null, lease.watermark ?? null);
    const handed = disk !== null && disk.content !== '' ? disk : null;
    const namesVote =
      handed !== null && isSameWatermark(handed.watermark, precommitAt(world.head + 1));
    const recordedBy = world.recordedBy ?? (namesVote ? holder : null);
    const relinquish = disk && known && { mark: known, vote: handed?.watermark ?? null };
    steps.push(
      {
        describe: () => `${getNodeName(lease.holder)} is fenced, and hands its record over.`,
        to: {
          ...world,
          lease: fence('relinquished', known),
          signers: closeGates(signers),
          handed,
          words: replaceAt(world.words, holder, relinquish),
          recordedBy,
        },
      },
      {
        describe: () =>
          `${getNodeName(lease.holder)} is stopped, and the proof names its watermark.`,
        kind: 'trouble',
        to: {
          ...world,
          lease: fence('stopped', disk?.watermark ?? null),
          signers: closeGates(signers),
          handed: null,
          recordedBy,
        },
      },
      {
        describe: () => `${getNodeName(lease.holder)} is fenced, and its record is gone with it.`,
        kind: 'trouble',
        to: {
          ...world,
          lease: fence('powered-off', null),
          signers: closeGates(signers),
          handed: null,
        },
      },
    );
  }
  const startingWatermark = lease.phase === 'FENCED' ? getStartingWatermark(world) : null;
  if (startingWatermark !== null) {
    const handover = world.handed === null ? {} : { handover: 'eA==' };
    const sealed = {
      node: lease.candidate,
      term: lease.term,
      box: '',
      dataKey: '',
      grantToken: '',
      ...handover,
    };
    const options = {
      candidate: lease.candidate,
      watermark: startingWatermark,
      sealed,
      attempt: attemptFor(lease, 'Release'),
    };
    steps.push({
      describe: () =>
        `The key is released to ${getNodeName(lease.candidate)}, with floor ${getHeight(startingWatermark)}.`,
      to: {
        ...world,
        lease: applyOrThrow(lease, release(getOwner(lease), options)),
        lowered: null,
      },
    });
  }
  return steps;
};

/** The holder loses its disk, gives up its term, and gets a new one without any proof. */
const diskLossSteps = (world: World, scope: NeededScope): Step<World>[] => {
  const { lease, signers } = world;
  if (lease.phase !== 'RELEASED' || lease.term + 2 > scope.terms) return [];
  const taken = applyOrThrow(
    lease,
    takeTerm(lease, { claim, candidate: lease.holder, attempt: attemptFor(lease, 'TakeTerm') }),
  );
  const startingWatermark = getStartingWatermark({ ...world, lease: taken });
  if (startingWatermark === null) return [];
  const after = applyOrThrow(
    taken,
    reinstate(getOwner(taken), {
      holder: lease.holder,
      watermark: startingWatermark,
      attempt: attemptFor(taken, 'Reinstate'),
    }),
  );
  const holder = getNodeIndex(lease.holder);
  return [
    {
      describe: () =>
        `${getNodeName(lease.holder)} loses its disk, and begins again in term ${after.term}.`,
      kind: 'trouble',
      to: {
        ...world,
        lease: after,
        signers: replaceAt(closeGates(signers), holder, newDisk),
        handed: null,
        words: replaceAt(world.words, holder, null),
        log: logVotes(world, scope),
        lowered: null,
      },
    },
  ];
};

/** Two operators vouch that any unrecorded vote was destroyed with its machine. */
const lowerSteps = (world: World, scope: NeededScope): Step<World>[] => {
  const { terms, broken } = scope;
  const { lease, head, vote } = world;
  if ((lease.phase !== 'HELD' && lease.phase !== 'RELEASED') || lease.term + 2 > terms) return [];
  const lowering = planLowering({
    lease,
    awaited: precommitAt(head + 1),
    head,
    reports: buildReports(world),
    earlierVotes: world.log,
  });
  if ('why' in lowering) return [];
  const { from, to } = lowering.lower;
  const taken = applyOrThrow(
    lease,
    takeTerm(lease, { claim, candidate: lease.holder, attempt: attemptFor(lease, 'TakeTerm') }),
  );
  const after = applyOrThrow(
    taken,
    reinstate(getOwner(taken), {
      holder: lease.holder,
      watermark: to,
      attempt: attemptFor(taken, 'Reinstate'),
    }),
  );
  const own = world.signers[getNodeIndex(lease.holder)]?.own;
  const isKnown =
    world.recordedBy !== null || (own && covers(own.watermark, precommitAt(head + 1)));
  const isVoteDestroyed = broken !== 'person' && !isKnown;
  const signers = closeGates(world.signers).map((signer) =>
    isVoteDestroyed && signer.own && covers(signer.own.watermark, precommitAt(head + 1))
      ? newDisk
      : signer,
  );
  return [
    {
      describe: () =>
        `Two people lower the floor of ${getNodeName(lease.holder)} from ${getHeight(from)} to below ${head + 1}.`,
      kind: 'resort',
      to: {
        ...world,
        lease: after,
        signers,
        vote: isVoteDestroyed ? null : vote,
        handed: null,
        log: logVotes(world, scope),
        lowered: from,
      },
    },
  ];
};

const openGate = (
  { lease, handed, lowered }: World,
  signer: Signer,
  broken: NeededScope['broken'],
): Signer => {
  const startingWatermark = lease.watermark ?? null;
  const known = signer.disk;
  if (startingWatermark === null) return { ...signer, open: true };
  if (
    lowered !== null &&
    known !== null &&
    known.content === '' &&
    isSameWatermark(known.watermark, lowered)
  ) {
    const own =
      signer.own !== null && covers(signer.own.watermark, startingWatermark) && broken !== 'own'
        ? signer.own
        : null;
    return { ...signer, open: true, disk: own ?? { watermark: startingWatermark, content: '' } };
  }
  const raised = maxWatermark(known?.watermark ?? null, startingWatermark) ?? startingWatermark;
  const disk =
    known !== null && isSameWatermark(raised, known.watermark)
      ? known
      : { watermark: raised, content: '' };
  if (
    handed === null ||
    !isSameWatermark(handed.watermark, startingWatermark) ||
    !isSameWatermark(disk.watermark, startingWatermark)
  ) {
    return { ...signer, open: true, disk };
  }
  const agree = disk.content === '' || disk.content === handed.content;
  return {
    ...signer,
    open: true,
    disk: agree ? handed : { watermark: startingWatermark, content: '' },
  };
};

const signSteps = (world: World, { broken }: NeededScope): Step<World>[] => {
  const { lease, signers, head, vote } = world;
  const index = getNodeIndex(lease.holder);
  const signer = signers[index];
  if (!signer || (lease.phase !== 'HELD' && lease.phase !== 'RELEASED')) return [];
  if (!signer.open) {
    return [
      {
        describe: () => `${getNodeName(lease.holder)} opens its gate.`,
        to: { ...world, signers: replaceAt(signers, index, openGate(world, signer, broken)) },
      },
    ];
  }
  return contents.flatMap((content): Step<World>[] => {
    const duty: LastDuty = { watermark: precommitAt(head + 1), content };
    const verdict = checkDuty({
      last: signer.disk,
      startingWatermark: lease.watermark ?? null,
      duty,
    });
    if (verdict === 'refuse') return [];
    const violation =
      vote !== null && vote.content !== content
        ? `Height ${head + 1} is signed twice: ${vote.content}, and now ${content}.`
        : null;
    return [
      {
        describe: () =>
          `${getNodeName(lease.holder)} ${verdict === 'repeat' ? 'gives its signature again for' : 'signs'} height ${head + 1} (${content}).`,
        to: {
          ...world,
          signers: replaceAt(signers, index, { ...signer, disk: duty, own: duty }),
          vote: { by: index, content },
        },
        wrong: violation,
      },
    ];
  });
};

/**
 * A block needs the validator's vote. A vote from a running node reaches the network on its own.
 */
const blockSteps = (world: World, { heights }: NeededScope): Step<World>[] => {
  const { vote, head, signers } = world;
  if (vote === null || head >= firstHeight + heights) return [];
  const runs = signers[vote.by]?.open === true;
  return [
    {
      describe: () => `The vote gets out, and block ${head + 1} is made.`,
      kind: runs ? 'itself' : 'trouble',
      to: { ...world, head: head + 1, vote: null, recordedBy: null },
    },
  ];
};

export const neededModel = (name: string, scope: NeededScope): Model<World> => ({
  name,
  initial: {
    lease: makeLease({ phase: 'RELEASED', watermark: precommitAt(firstHeight) }),
    signers: [newDisk, newDisk],
    head: firstHeight,
    vote: null,
    handed: null,
    words: [null, null],
    log: [],
    recordedBy: null,
    lowered: null,
  },
  steps: (world) => [
    ...moveSteps(world, scope),
    ...diskLossSteps(world, scope),
    ...lowerSteps(world, scope),
    ...signSteps(world, scope),
    ...blockSteps(world, scope),
  ],
  wrong: () => null,
  encode: ({ lease, signers, head, vote, handed, words, log, recordedBy, lowered }) => {
    const encodeDuty = (last: LastDuty | null): string =>
      last === null ? '' : `${encodeWatermark(last.watermark)}${last.content}`;
    const encode = (value: Watermark | null | undefined): string =>
      value ? encodeWatermark(value) : '';
    return [
      ...[
        lease.term,
        lease.holder,
        lease.phase,
        lease.candidate,
        encode(lease.watermark),
        encode(lease.evidence?.watermark),
        lease.evidence?.watermark && lease.evidence.node,
      ],
      ...signers.map(({ disk, own, open }) => `${encodeDuty(disk)}/${encodeDuty(own)}/${open}`),
      ...[
        head,
        vote === null ? '' : `${vote.by}${vote.content}`,
        encodeDuty(handed),
        ...words.map((relinquish) => `${encode(relinquish?.mark)}/${encode(relinquish?.vote)}`),
        // A vote for a decided height no longer blocks anything.
        log
          .filter(({ watermark }) => getHeight(watermark) > head)
          .map(({ node, watermark }) => `${node}${encode(watermark)}`)
          .join(),
        recordedBy,
        encode(lowered),
      ],
    ].join(';');
  },
});

/** The disk that could repeat a recorded vote is lost. By design, Baton then offers no recovery. */
export const isVoteLost = (state: unknown): boolean => {
  const { recordedBy, signers, head } = state as World;
  if (recordedBy === null) return false;
  const own = signers[recordedBy]?.own;
  return !own || !covers(own.watermark, precommitAt(head + 1));
};

/** More than any recovery takes. */
const maxRecoverySteps = 20;

/**
 * The steps until the next block if there are no more faults and operators do their part, or null
 * if there is no such path.
 */
export const countStepsToBlock = (state: unknown, scope: NeededScope): number | null => {
  const from = state as World;
  // Operators can always take another term.
  const model = neededModel('heal', {
    ...scope,
    terms: from.lease.term + 4,
    heights: scope.heights + 1,
  });
  const visited = new Set([model.encode(from)]);
  let layer = [from];
  for (let steps = 1; steps <= maxRecoverySteps && layer.length > 0; steps += 1) {
    const next: World[] = [];
    for (const world of layer) {
      for (const { to, kind } of model.steps(world)) {
        if (kind === 'trouble' || visited.has(model.encode(to))) continue;
        if (to.head > from.head) return steps;
        visited.add(model.encode(to));
        next.push(to);
      }
    }
    layer = next;
  }
  return null;
};
