import { join } from 'node:path';
import type { PlannedMove } from '../../core/failover/planned-move.ts';
import {
  type Card,
  cardsOf,
  fleetHeadline,
  needsAttention,
  worstFirst,
} from '../../core/view/fleet.ts';
import { runbookOf } from '../../core/view/remarks.ts';
import type { ValidatorSnapshot } from '../../core/view/snapshot.ts';
import type { ValidatorStatus } from '../../core/view/status.ts';
import { listOf } from '../../core/view/words.ts';
import { root } from '../../adapters/os/installation.ts';
import { plannedLines } from './planned.ts';

/** The view of each validator, as lines of a terminal. */

export interface StatusEntry {
  readonly seen: ValidatorSnapshot;
  readonly view: ValidatorStatus;
  readonly planned: PlannedMove | undefined;
  /** What the last test of its fences found; null when that cannot be read. */
  readonly fences: { readonly ok: boolean; readonly sentence: string } | null;
}

const marks = { signing: '+', failing: 'x', halted: '=', unobservable: '?' } as const;
/** A fleet of up to so many is shown whole. */
const mostWhole = 5;
const mostCards = 20;

const summaryLines = ({
  headline,
  outage,
  checks,
  remarks,
  waits,
  level,
}: ValidatorStatus): string[] => [
  headline,
  ...(outage === null ? [] : [`  ${outage}`]),
  ...(checks.length === 0
    ? []
    : [`  last checks: ${checks.map((one) => marks[one]).join('')}   (+ signed, x missed)`]),
  ...remarks.flatMap(({ text, command, concern }, index) => [
    `  ${text}`,
    ...(command === null
      ? []
      : [`    next: ${command}${command === waits?.command ? `   (or: ${waits.deny})` : ''}`]),
    ...(index === 0 && level !== 'note'
      ? [`    runbook: ${join(root, 'docs', 'runbooks', `${runbookOf[concern]}.md`)}`]
      : []),
  ]),
];

const wholeLines = ({ seen, view, planned, fences }: StatusEntry): string[] => [
  ...summaryLines(view),
  ...(seen.config ? plannedLines(seen.config, planned) : []),
  ...view.nodes.map(({ name, id, text }) => `  ${name} (${id}): ${text}`),
  ...(view.execution === null ? [] : [`  execution: ${view.execution}`]),
  `  ${fences?.sentence ?? 'What the last test of its fences found cannot be read.'}${fences?.ok ? '' : `   next: baton fence-test ${view.validator}`}`,
];

const cardLines = ({ title, members }: Card): string[] => {
  const first = summaryLines(members[0]);
  if (title === null) return ['', ...first];
  return [
    '',
    `${title}: ${listOf(members.map(({ validator }) => validator))}. The first:`,
    ...first,
  ];
};

/** Worst first. Of a large fleet only those that need attention, unless all are asked for. */
export const statusLines = (entries: readonly StatusEntry[], all: boolean): string[] => {
  if (entries.length === 1) return entries.flatMap(wholeLines);
  const views = entries.map(({ view }) => view);
  const headline = fleetHeadline(views);
  if (entries.length === 0) return [headline, '  next: baton apply validators.yaml'];
  if (all || entries.length <= mostWhole) {
    const sorted = entries.toSorted((a, b) => worstFirst(a.view, b.view));
    return [headline, ...sorted.flatMap((one) => ['', ...wholeLines(one)])];
  }

  const cards = cardsOf(views);
  const viewsOf = (is: (one: StatusEntry) => unknown): ValidatorStatus[] =>
    entries.filter(is).map(({ view }) => view);
  const rest = {
    'Also in need of attention': cards.slice(mostCards).flatMap(({ members }) => members),
    Paused: viewsOf(({ view }) => view.paused && !needsAttention(view)),
    'With a planned move': viewsOf(({ planned }) => planned),
    'Without a passed fence test': viewsOf(({ fences }) => !fences?.ok),
  };
  return [
    headline,
    ...cards.slice(0, mostCards).flatMap(cardLines),
    '',
    ...Object.entries(rest).flatMap(([title, some]) =>
      some.length === 0 ? [] : [`${title}: ${listOf(some.map(({ validator }) => validator))}.`],
    ),
    'One of them: baton status VALIDATOR. All of them: baton status --all',
  ];
};
