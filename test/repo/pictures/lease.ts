import {
  phases,
  recordProof,
  reinstate,
  release,
  settle,
  takeTerm,
  type LeaseWrite,
  type Phase,
} from '../../../core/safety/lease.ts';
import { amber, attempt, birch, driven, makeLease, proof } from '../../support/core.ts';
import { colors, formatLabel } from './graph.ts';

/** The lease's phases. Each arrow is read from the condition and the changes of a real write. */

const looks: Readonly<Record<Phase, { readonly lines: string[]; readonly color: string }>> = {
  HELD: { lines: ['the holder signs'], color: colors.green },
  FENCING: { lines: ['the holder must stop;', 'no key is released'], color: colors.amber },
  FENCED: { lines: ['the holder is proven', 'unable to sign'], color: colors.amber },
  RELEASED: { lines: ['a node has the key;', 'no signature seen yet'], color: colors.green },
};

const edgeStyles: Partial<Record<LeaseWrite['transition'], string>> = {
  Settle: 'penwidth=1.6 constraint=false',
  Reinstate: 'style=dashed constraint=false',
};

const listWrites = (): LeaseWrite[] => {
  const write = { attempt: attempt('diagram') };
  return [
    takeTerm(makeLease(), { ...write, claim: driven.claim, candidate: birch }),
    recordProof(driven, { ...write, evidence: proof() }),
    release(driven, { ...write, candidate: birch }),
    settle(driven, write),
    reinstate(driven, { ...write, holder: amber }),
  ];
};

const describeWrite = ({ transition, expect, set }: LeaseWrite): string[] => {
  const label = [
    transition,
    ...(set.term === undefined ? [] : ['(new term)']),
    ...(set.holder === birch ? ['(new holder)'] : []),
  ].join('\\n');
  const style = edgeStyles[transition] ?? 'penwidth=1.6 weight=100';
  return expect.absent
    ? []
    : expect.phases.map((from) => `${from} -> ${set.phase} [label="${label}" ${style}];`);
};

export const describeLease = (): string =>
  [
    'rankdir=LR; ranksep=0.35; nodesep=0.35;',
    ...phases.map((phase) => {
      const { lines, color } = looks[phase];
      return `${phase} [label=${formatLabel(phase, ...lines)} fillcolor="${color}" group=phases];`;
    }),
    ...listWrites().flatMap(describeWrite),
  ].join('\n');
