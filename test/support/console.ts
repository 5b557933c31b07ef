import type { MoveProgress } from '../../core/drain/moves.ts';
import { addDrain, noDrains, type Drain, type DrainEnd } from '../../core/drain/record.ts';
import { listWaveNumbers } from '../../core/drain/waves.ts';
import type { HistoryEvent } from '../../core/failover/history.ts';
import type { ReportNotes } from '../../core/guard/report-age.ts';
import { batchId, type NodeId, type ValidatorId } from '../../core/safety/ids.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { buildDrainViews, toMachineFacts, type DrainView } from '../../core/view/drains.ts';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import type { Gap } from '../../core/watch/gap.ts';
import type { Outage } from '../../core/watch/outage.ts';
import {
  alex,
  amber,
  birch,
  cedar,
  makeConfig,
  fencing,
  makeLease,
  proof,
  makeApproval,
  makeReport,
  robin,
  run,
  t,
} from './core.ts';

/** Validator snapshots for console pages, in every state. */

export const nowMs = Date.UTC(2026, 10, 28, 4, 12, 33);
const dayMs = 86_400_000;

/** Notes from a survey 62 s ago. Every node except the `silent` ones has reported since. */
const makeNotes = (
  reports: Readonly<Record<string, NodeReport | undefined>>,
  silent: readonly NodeId[],
): ReportNotes => {
  const atMs = nowMs - 62_000;
  const nodes = Object.values(reports).flatMap((report) =>
    report
      ? [
          [
            report.node,
            {
              sequence: report.sequence - (silent.includes(report.node) ? 0 : 1),
              seenMs: atMs,
              afterMs: null,
            },
          ] as const,
        ]
      : [],
  );
  return { atMs, nodes: Object.fromEntries(nodes) };
};

/** With a block every second from height 62, which it missed at `stopMs`. */
export const makeGap = (stopMs: number, resumeMs: number | null = null): Gap => {
  const toEdge = (atMs: number) => {
    const head = 62 + (atMs - stopMs) / 1_000;
    return { atMs: atMs + 500, head, from: head, to: head };
  };
  const stop = toEdge(stopMs);
  const { atMs, head } = toEdge(resumeMs === null ? stopMs + 1_000 : resumeMs - 1_000);
  const resume = resumeMs !== null && { resume: toEdge(resumeMs) };
  return {
    stop,
    missed: { atMs, head },
    ...resume,
    heightsPerDuty: 1,
    landingBlocks: 0,
    earlierMs: 0,
  };
};

export const makeOutage = (change: Partial<Outage> = {}): Outage => ({
  state: 'failing',
  beganMs: nowMs - 120_000,
  sinceMs: nowMs - 120_000,
  backMs: null,
  from: 61,
  head: 104,
  gap: makeGap(change.sinceMs ?? nowMs - 120_000, change.backMs),
  checks: ['signing', 'signing', 'failing', 'unobservable', 'failing', 'failing'],
  ...change,
});

export interface SnapshotOverrides extends Partial<Omit<ValidatorSnapshot, 'validator'>> {
  readonly validator?: string;
  readonly reports?: Readonly<Record<string, NodeReport | undefined>>;
  readonly silent?: readonly NodeId[];
}

export const makeSnapshot = (change: SnapshotOverrides = {}): ValidatorSnapshot => {
  const { validator = 'hub-1', reports, silent = [], ...rest } = change;
  const id = validator as ValidatorId;
  const both = reports ?? {
    [amber]: makeReport(),
    [birch]: makeReport({ node: birch, signing: false, armed: false }),
  };
  return {
    validator: id,
    config: makeConfig({ id }),
    lease: makeLease({ validator: id, evidence: proof() }),
    claimRunning: true,
    pause: undefined,
    open: undefined,
    history: [{ execution: `${validator}.t1.e4f0`, atMs: nowMs - 12 * dayMs }],
    verdict: 'healthy',
    reports: both,
    notes: [makeNotes(both, silent)],
    head: null,
    atMs: nowMs,
    watchAlive: true,
    restored: false,
    confirmedSwitches: [],
    attempts: [],
    drains: {},
    loads: {},
    outage: rest.verdict === 'failing' ? makeOutage() : undefined,
    running: [
      ...(rest.open ? [rest.open.execution] : []),
      ...(rest.lease && rest.lease.phase !== 'HELD' && rest.claimRunning !== false
        ? [rest.lease.claim]
        : []),
    ],
    quarantined: [],
    frozen: null,
    readErrors: { malformed: null, unreachable: false },
    ...rest,
  };
};

const waiting = (purpose: 'approval' | 'attestation', validator: string) => {
  const { token: _token, ...shown } = makeApproval({
    purpose,
    validator: validator as ValidatorId,
    expiresAtMs: nowMs + 600_000,
  });
  return {
    ...shown,
    createdAtMs: nowMs - 95_000,
    sentence:
      purpose === 'approval'
        ? `What will happen: Baton stops amber, then lets birch sign for ${validator}. Power cut: Baton powers off amber if it does not confirm the stop. What happened: ${validator} is not signing on amber. 3 of the last 4 probes found no signature.`
        : `Attest that amber (${amber}) cannot sign for ${validator} in term 2.`,
  };
};

const moved = (phase: 'FENCING' | 'FENCED' | 'RELEASED', validator: string) =>
  fencing({
    validator: validator as ValidatorId,
    phase,
    claim: run(`${validator}.t1.9c2e`),
    ...(phase === 'RELEASED' ? { holder: birch, releasedTerm: t(2) } : {}),
  });

/** Snapshot factories, by state name. */
export const states: Readonly<Record<string, (validator: string) => ValidatorSnapshot>> = {
  healthy: (validator) => makeSnapshot({ validator }),
  suspect: (validator) => makeSnapshot({ validator, verdict: 'suspect' }),
  failing: (validator) => makeSnapshot({ validator, verdict: 'failing' }),
  halted: (validator) => makeSnapshot({ validator, verdict: 'halted' }),
  unobservable: (validator) => makeSnapshot({ validator, verdict: 'unobservable' }),
  unknown: (validator) =>
    makeSnapshot({
      validator,
      verdict: null,
      readErrors: { malformed: null, unreachable: true },
      lease: undefined,
      config: undefined,
      history: [],
    }),
  paused: (validator) =>
    makeSnapshot({
      validator,
      pause: {
        by: robin,
        reason: 'Kernel upgrade of both nodes.',
        atMs: nowMs - 600_000,
        untilMs: nowMs + 3_600_000,
      },
    }),
  fencing: (validator) =>
    makeSnapshot({ validator, verdict: 'failing', lease: moved('FENCING', validator) }),
  fenced: (validator) =>
    makeSnapshot({ validator, verdict: 'failing', lease: moved('FENCED', validator) }),
  released: (validator) =>
    makeSnapshot({ validator, verdict: 'suspect', lease: moved('RELEASED', validator) }),
  approval: (validator) =>
    makeSnapshot({ validator, verdict: 'failing', open: waiting('approval', validator) }),
  attestation: (validator) =>
    makeSnapshot({
      validator,
      verdict: 'failing',
      lease: moved('FENCING', validator),
      open: waiting('attestation', validator),
    }),
  dead: (validator) => makeSnapshot({ validator, silent: [birch] }),
  ended: (validator) =>
    makeSnapshot({
      validator,
      verdict: 'failing',
      lease: moved('FENCING', validator),
      claimRunning: false,
    }),
  broken: (validator) =>
    makeSnapshot({
      validator,
      lease: undefined,
      readErrors: {
        malformed: `lease#${validator}: the item contains a value that cannot be read`,
        unreachable: false,
      },
    }),
  never: (validator) =>
    makeSnapshot({ validator, reports: { [amber]: makeReport() }, history: [] }),
};

/** A fleet whose first validators cover each unhealthy state. The rest are healthy. */
export const makeFleet = (count: number): ValidatorSnapshot[] => {
  const others = Object.values(states).slice(1);
  return Array.from({ length: count }, (_, index) => {
    const other = count > 1 ? others[index] : undefined;
    const validator = `hub-${index + 1}`;
    return other
      ? other(validator)
      : makeSnapshot({
          validator,
          history: [
            {
              execution: `${validator}.t1.e4f0`,
              atMs: nowMs - ((index * 37) % 120) * dayMs - 5_000,
            },
          ],
        });
  });
};

/** The execution history of an approved failover. */
export const makeFailoverEvents = (
  running: boolean,
): { type: string; atMs: number; state?: string; output?: string }[] => {
  const events: { type: string; atMs: number; state?: string; output?: string }[] = [
    { type: 'ExecutionStarted', atMs: nowMs },
  ];
  let atMs = nowMs;
  const stay = (state: string, tookMs: number, output: Record<string, unknown>): void => {
    events.push({ type: 'TaskStateEntered', atMs, state });
    atMs += tookMs;
    events.push({ type: 'TaskStateExited', atMs, state, output: JSON.stringify(output) });
  };
  stay('Assess', 180, {
    sentence: `Plan: fence amber (${amber}), then let birch (${birch}) sign for hub-1 in term 2.`,
  });
  stay('RequestApproval', 21_400, { sentence: `${alex} approved it.` });
  stay('TakeTerm', 90, { sentence: 'Term 2 is taken.' });
  for (let pass = 1; pass <= 6; pass += 1) {
    stay(
      'Fence',
      700,
      pass < 6
        ? { state: 'pending', sentence: 'No proof yet.' }
        : { state: 'fenced', kind: 'stopped', sentence: 'amber is proven fenced: stopped.' },
    );
    stay('Fenced', 0, { sentence: '' });
  }
  stay('ReleaseKey', 240, { sentence: 'birch may sign in term 2.' });
  if (running) {
    events.push({ type: 'TaskStateEntered', atMs, state: 'Verify' });
    return events;
  }
  stay('Verify', 2_900, { state: 'signing', sentence: 'birch signed at height 4711.' });
  stay('Settle', 80, { sentence: 'Term 2 is settled.' });
  stay('Quarantine', 1_000, { sentence: '' });
  stay('Rejoin', 1_300, { state: 'rejoined', sentence: 'amber is a standby again.' });
  events.push({ type: 'ExecutionSucceeded', atMs });
  return events;
};

/** The history of a failover whose standby never signed, so that the key went back to amber. */
export const makeWentBackEvents = (): HistoryEvent[] => {
  const silent = 'No signature above 104 yet, after';
  const visits: [state: string, tookMs: number, output: object][] = [
    ['Assess', 400, { decision: 'proceed', sentence: 'Plan: fence amber, then let birch sign.' }],
    ['TakeTerm', 100, { state: 'taken', sentence: 'Term 2 is taken.' }],
    ['Fence', 1_000, { state: 'fenced', kind: 'stopped', sentence: 'amber has stopped.' }],
    ['ReleaseKey', 500, { sentence: 'birch may sign in term 2.' }],
    ['Verify', 10_000, { state: 'pending', sentence: `${silent} 10 s.` }],
    ['Verify', 10_000, { state: 'pending', sentence: `${silent} 20 s.` }],
    ['Verify', 10_000, { state: 'exhausted', sentence: `${silent} 30 s.` }],
    ['Reassess', 900, { decision: 'proceed', sentence: 'Plan: fence birch, then let amber sign.' }],
    ['TakeTerm', 100, { state: 'taken', sentence: 'Term 3 is taken.' }],
    ['Fence', 1_000, { state: 'fenced', kind: 'stopped', sentence: 'birch has stopped.' }],
    ['ReleaseKey', 500, { sentence: 'amber may sign in term 3.' }],
    ['Verify', 3_000, { state: 'signing', sentence: 'amber signs.' }],
    ['Settle', 100, { sentence: 'amber holds term 3.' }],
    [
      'Conclude',
      100,
      {
        sentence: 'birch did not sign, so the key went back to amber.',
        who: 'amber, in term 3',
        next: 'baton doctor hub-1',
        downMs: 52_000,
      },
    ],
  ];
  let atMs = nowMs;
  const events = visits.flatMap(([state, tookMs, output]): HistoryEvent[] => {
    atMs += tookMs;
    return [
      { type: 'TaskStateEntered', atMs: atMs - tookMs, state },
      { type: 'TaskStateExited', atMs, state, output: JSON.stringify(output) },
    ];
  });
  return [{ type: 'ExecutionStarted', atMs: nowMs }, ...events, { type: 'ExecutionFailed', atMs }];
};

const makeDrain = (id: string, machine: Drain['machines'][number], end?: DrainEnd): Drain => ({
  id: batchId.parse(id.repeat(12)),
  kind: 'drain',
  machines: [machine],
  by: robin,
  reason: 'Kernel <6.12>',
  atMs: nowMs - 120_000,
  started: 11,
  advancedAtMs: nowMs,
  ...(end && { end }),
});

/** The drain of amber has stopped, birch is safe to reboot, and cedar is being drained. */
export const makeDrainViews = (atMs = nowMs): DrainView[] => {
  const end = { atMs: nowMs, message: 'alex denied it.', next: 'baton status' };
  const running = makeDrain('c', { id: cedar, name: 'cedar' });
  const drains = [
    makeDrain('a', { id: amber, name: 'amber' }, { ...end, state: 'stopped' }),
    makeDrain('b', { id: birch, name: 'birch' }, { ...end, state: 'safe' }),
    running,
  ];
  const moves = listWaveNumbers(12).map((wave, index): MoveProgress => ({
    validator: `hub-${index}` as ValidatorId,
    from: cedar,
    to: amber,
    term: t(1),
    config: '',
    execution: run(`move-${index}`),
    wave,
    state: index < 5 ? 'moved' : 'moving',
  }));
  return buildDrainViews({
    record: drains.reduce((record, drain) => addDrain(record, drain), noDrains),
    running: [
      {
        drain: running,
        state: 'moving',
        moves,
        wave: 2,
        waves: 3,
        approval: undefined,
        obstacles: [],
      },
    ],
    facts: toMachineFacts([makeSnapshot()], [], { sentence: '' }),
    nowMs: atMs,
  });
};
