import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { gate } from '../../cli/operations/gate/gate.ts';
import type { NodeSandbox } from '../../local/node/sandbox.ts';
import { id, names, nodeUnit, signerUnit, type Name } from './cluster.ts';
import type { World } from './world.ts';

/** The faults injected into a node while the chain runs, and how each is undone. */

export type Part = 'signer' | 'node' | 'arbiter' | 'machine' | 'member';

interface Fault {
  readonly begin: (sandbox: NodeSandbox, world: World, name: Name) => Promise<unknown>;
  readonly end: (sandbox: NodeSandbox, world: World, name: Name) => Promise<unknown>;
}

const broken = (
  markerFile: string,
  unit: string,
): Record<keyof Fault, (sandbox: NodeSandbox) => Promise<unknown>> => ({
  begin: (sandbox) => {
    sandbox.write(markerFile, '');
    return sandbox.killUnit(unit);
  },
  end: async (sandbox) => {
    rmSync(join(sandbox.root, markerFile), { force: true });
  },
});

/** The signer is killed and stays down. */
export const deadSigner = broken('broken-signer', signerUnit);

export const faults: Readonly<Record<Part, Fault>> = {
  signer: deadSigner,
  /** CometBFT is killed and stays down. */
  node: broken('broken-node', nodeUnit),
  /**
   * No traffic reaches the table or returns from it. Packets in flight arrive when the fault ends.
   */
  arbiter: { begin: async (sandbox) => sandbox.cut(), end: async (sandbox) => sandbox.heal() },
  /** Every process is frozen with the key in memory, and resumes later. */
  machine: { begin: async (sandbox) => sandbox.freeze(), end: async (sandbox) => sandbox.thaw() },
  /** An operator removes the member, and adds it again. */
  member: {
    begin: (_, { context }, node) =>
      gate(context, { subcommand: 'remove', validator: id, node }, { yes: true }),
    end: (_, { context }, node) =>
      gate(context, { subcommand: 'add', validator: id, node }, { yes: true }),
  },
};

export interface Phase {
  readonly name: string;
  readonly hits: readonly (readonly [Part, Name])[];
  readonly blocks: number;
  /** No block may be missed in this phase. */
  readonly spared: boolean;
}

export const single = (part: Part, name: Name, blocks: number): Phase => ({
  name: `${part} of ${name}`,
  hits: [[part, name]],
  blocks,
  spared: true,
});
const double = (hits: Phase['hits'], blocks: number): Phase => ({
  name: hits.map(([part, name]) => `${part} of ${name}`).join(' and '),
  hits,
  blocks,
  spared: false,
});

export const listPhases = (quick: boolean): readonly Phase[] => {
  const baseline: Phase = { name: 'none', hits: [], blocks: quick ? 6 : 24, spared: true };
  if (quick) {
    return [
      baseline,
      single('signer', 'amber', 6),
      single('node', 'birch', 6),
      single('arbiter', 'cedar', 6),
      double(
        [
          ['signer', 'amber'],
          ['arbiter', 'birch'],
        ],
        6,
      ),
    ];
  }
  return [
    baseline,
    ...(['signer', 'node', 'arbiter'] as const).flatMap((part) =>
      names.map((name) => single(part, name, 16)),
    ),
    single('machine', 'birch', 16),
    single('member', 'cedar', 12),
    double(
      [
        ['signer', 'amber'],
        ['node', 'birch'],
      ],
      20,
    ),
    double(
      [
        ['node', 'amber'],
        ['arbiter', 'cedar'],
      ],
      20,
    ),
    double(
      [
        ['arbiter', 'amber'],
        ['arbiter', 'birch'],
      ],
      20,
    ),
    {
      name: 'arbiter of all three',
      hits: names.map((name) => ['arbiter', name] as const),
      blocks: 8,
      spared: false,
    },
  ];
};
