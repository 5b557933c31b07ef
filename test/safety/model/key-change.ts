import { findApprovedKeys, type ApprovedTerm } from '../../../core/safety/approved-term.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import {
  applyWrite,
  recordProof,
  reinstate,
  release,
  takeTerm,
  type Lease,
  type LeaseWrite,
} from '../../../core/safety/lease.ts';
import { belongsTo, followPublished, type TermKeys } from '../../../core/safety/term-keys.ts';
import { amber, attempt, birch, makeLease, proof, run } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { getNodeName } from './fence/world.ts';

/**
 * `apply` replaces the keys and publishes them, while keys are released and guards crash. A release
 * may be abandoned, and its write arrive at any later time. The client keeps its keys through a
 * crash of its guard, and a guard removes only the keys that it knows. TakeTerm records the
 * keys of its request after it has taken the term, and may fail to.
 */

export type KeyChangeBug = 'unnamed' | 'any-item' | 'early' | 'newest-keys';

const maxTerm = 3;
const nodes = [amber, birch];

interface Node {
  /** The keys of the identity on its disk, with which its guard runs. */
  readonly known: string;
  /** Its guard is restarting for these. */
  readonly next: string | null;
  readonly loaded: string | null;
  /** What its last read of the lease has shown. */
  readonly isHolder: boolean;
  readonly items: readonly (TermKeys | null)[];
}

interface Release {
  readonly node: NodeId;
  readonly item: TermKeys;
  readonly write: LeaseWrite;
  readonly isStored: boolean;
}

interface World {
  readonly lease: Lease;
  readonly vault: string;
  readonly published: string;
  /** The keys that the request of the last move has shown. */
  readonly shown: string;
  /** The keys of the last release. */
  readonly held: string;
  readonly approved: ApprovedTerm | undefined;
  readonly nodes: Readonly<Record<string, Node>>;
  readonly running: Release | null;
  readonly abandoned: Omit<Release, 'write'> | null;
}

const step = (text: string, to: World, wrong: string | null = null): Step<World> => ({
  describe: () => text,
  to,
  wrong,
});
const toItem = (term: number, keys: string): TermKeys => ({
  term,
  id: keys,
  box: keys,
  further: [],
  keys: { publicKey: keys },
});
const toSealed = (node: NodeId, { term, id }: TermKeys) =>
  ({ node, term, box: id, dataKey: '', grantToken: '' }) as NonNullable<Lease['sealed']>;

const change = (world: World, id: NodeId, changes: Partial<Node>): World => ({
  ...world,
  nodes: { ...world.nodes, [id]: { ...world.nodes[id], ...changes } as Node },
});

const write = (world: World, leaseWrite: LeaseWrite): World => {
  const outcome = applyWrite(world.lease, leaseWrite);
  if (outcome.outcome !== 'done') return world;
  return { ...world, lease: outcome.lease, held: outcome.lease.sealed?.box ?? world.held };
};

const store = (world: World, { node, item }: Omit<Release, 'write'>): World => {
  const { items } = world.nodes[node] as Node;
  const slot = item.term % 2;
  if ((items[slot]?.term ?? 0) > item.term) return world;
  return change(world, node, { items: items.with(slot, item) });
};

const listReleaseSteps = (world: World, bug: KeyChangeBug | null): Step<World>[] => {
  const { lease, running, approved, held, shown } = world;
  const recorded = findApprovedKeys({ approved, lease, configHash: '' })?.boxes[0];
  const keys = bug === 'newest-keys' ? world.vault : (recorded ?? held);
  const { term, holder, candidate, phase } = lease;
  if (running?.isStored) {
    const ended = { ...world, running: null };
    return [
      step('The lease is written.', write(ended, running.write)),
      step('The release fails.', ended),
    ];
  }
  if (running) {
    const { write: _, ...abandoned } = running;
    return [
      step("The term's keys are stored.", {
        ...store(world, running),
        running: { ...running, isStored: true },
      }),
      step('The release times out.', { ...world, running: null, abandoned }),
    ];
  }
  const begin = (node: NodeId, item: TermKeys, transition: typeof release | typeof reinstate) => {
    const options = {
      holder,
      candidate,
      sealed: toSealed(node, item),
      attempt: attempt('release'),
    };
    // Without its record, a move changes no key.
    const isApproved = approved?.term === term ? keys === shown : [held, recorded].includes(keys);
    return step(
      `A release to ${getNodeName(node)} in term ${item.term} reads the ${keys} keys.`,
      { ...world, running: { node, item, write: transition(lease, options), isStored: false } },
      isApproved ? null : `The ${keys} keys are released, and the approver saw the ${shown} ones.`,
    );
  };
  return [
    ...(phase === 'FENCED' ? [begin(candidate, toItem(term, keys), release)] : []),
    ...(!lease.sealed && term < maxTerm ? [begin(holder, toItem(term + 1, keys), reinstate)] : []),
  ];
};

const listGuardSteps = (world: World, id: NodeId, bug: KeyChangeBug | null): Step<World>[] => {
  const { known, next, loaded, isHolder, items } = world.nodes[id] as Node;
  const { lease, published } = world;
  const { term, sealed } = lease;
  const act = (text: string, changes: Partial<Node>, wrong: string | null = null) =>
    step(`${getNodeName(id)} ${text}.`, change(world, id, changes), wrong);
  const demoted = { loaded: loaded === known ? null : loaded };
  if (next !== null) {
    return [
      act('demotes, and restarts with its new identity', { ...demoted, known: next, next: null }),
      act('crashes', { next: null, ...(bug === 'early' && { known: next }) }),
    ];
  }
  const follow = (keys = known) =>
    act(`follows to the ${keys} keys`, { next: keys === known ? null : keys });
  const steps = [
    act('reads the lease', { isHolder: lease.holder === id }),
    act('demotes', demoted),
    follow(followPublished({ publicKey: known }, { publicKey: published }, { isHolder }).publicKey),
  ];
  if (lease.holder !== id || !isHolder) return steps;
  if (!sealed) {
    const options = { evidence: proof({ node: id, term }), attempt: attempt('proof') };
    const fenced = write(change(world, id, demoted), recordProof(lease, options));
    return [...steps, step(`${getNodeName(id)} relinquishes.`, fenced)];
  }
  const item = items[term % 2];
  if (!item || !(bug === 'any-item' ? item.term === term : belongsTo(item, { term, sealed })))
    return steps;
  if (item.keys.publicKey !== known && bug !== 'unnamed')
    return [...steps, follow(item.keys.publicKey)];
  const wrong =
    known === sealed.box ? null : `The ${known} keys are used in a term of the ${sealed.box} ones.`;
  return loaded === null ? [...steps, act(`opens term ${term}`, { loaded: known }, wrong)] : steps;
};

const listOtherSteps = (world: World): Step<World>[] => {
  const { lease, abandoned } = world;
  const candidate = lease.holder === amber ? birch : amber;
  const taken = takeTerm(lease, { claim: run('move'), candidate, attempt: attempt('take') });
  const moving = { ...write(world, taken), shown: world.vault };
  const { term, claim } = moving.lease;
  const covers = { config: '', wayBack: false, probationMs: 0, fewVantages: false };
  const approved = { ...covers, term, claim, keys: { boxes: [world.vault] } };
  const takings = [
    step('A term is taken.', { ...moving, approved }),
    step('A term is taken, and its record is lost.', moving),
  ];
  return [
    step('The vault gets the new keys.', { ...world, vault: 'new' }),
    step('The identity is published.', { ...world, published: world.vault }),
    ...(lease.term < maxTerm ? takings : []),
    ...(abandoned
      ? [step('A late write arrives.', { ...store(world, abandoned), abandoned: null })]
      : []),
  ];
};

const standby: Node = {
  known: 'old',
  next: null,
  loaded: null,
  isHolder: false,
  items: [null, null],
};
const first = toItem(1, 'old');

export const keyChangeModel = (name: string, bug: KeyChangeBug | null): Model<World> => ({
  name,
  initial: {
    lease: makeLease({ sealed: toSealed(amber, first) }),
    vault: 'old',
    published: 'old',
    shown: 'old',
    held: 'old',
    approved: undefined,
    nodes: {
      [amber]: { ...standby, loaded: 'old', isHolder: true, items: [null, first] },
      [birch]: standby,
    },
    running: null,
    abandoned: null,
  },
  steps: (world) => [
    ...listOtherSteps(world),
    ...listReleaseSteps(world, bug),
    ...nodes.flatMap((id) => listGuardSteps(world, id, bug)),
  ],
  wrong: (world) => {
    const all = Object.values(world.nodes);
    if (all.every(({ loaded }) => loaded !== null)) return 'Both clients have keys.';
    const isForgotten = all.some(({ loaded, known }) => (loaded ?? known) !== known);
    return isForgotten ? 'A client has keys that its guard would not remove.' : null;
  },
  encode: ({ lease: { term, phase, holder, sealed, releasedTerm }, approved, shown, ...rest }) => {
    // A release ends the meaning of both.
    const move = sealed ? null : [shown, releasedTerm, approved?.term, approved?.keys];
    return JSON.stringify([term, phase, holder, sealed?.box, move, rest]);
  },
});
