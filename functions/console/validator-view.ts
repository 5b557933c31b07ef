import type { ValidatorConfig } from '../../core/config/config.ts';
import { addNodesCommand } from '../../core/config/monitored.ts';
import { getNodeName } from '../../core/config/node-names.ts';
import { formatUtc } from '../../core/safety/time.ts';
import { getHeight } from '../../core/safety/watermark.ts';
import { buildMonitoredStatus, type MonitoredSnapshot } from '../../core/view/monitored-status.ts';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import { buildValidatorStatus, type ValidatorStatus } from '../../core/view/status.ts';
import { replaceIdsWithNames } from '../../core/format.ts';
import type { Fact, SimulatedRequest, ValidatorView } from '../../core/view/failover.ts';
import { simulateAssess, hypotheticalCause } from '../../core/failover/assess/predict.ts';
import { toPredictionState } from '../../core/problems/could-move.ts';
import { getChainFacts } from '../../chains/registries/chains.ts';

/** Builds the data for one validator's page. */

const fact = (name: string, value: string | number | null | undefined): Fact[] =>
  value === null || value === undefined ? [] : [{ name, value: String(value) }];

const leaseFacts = (snapshot: ValidatorSnapshot): Fact[] => {
  const { lease } = snapshot;
  if (!lease) return [];
  const claimRuns = snapshot.claimRunning ? 'yes' : 'no: it has ended';
  return [
    ...fact('term', lease.term),
    ...fact('phase', lease.phase),
    ...fact('holder', `${getNodeName(snapshot, lease.holder)} (${lease.holder})`),
    ...(lease.candidate === lease.holder
      ? []
      : fact('candidate', `${getNodeName(snapshot, lease.candidate)} (${lease.candidate})`)),
    ...fact('claim', lease.claim),
    ...fact('claim is running', lease.phase === 'HELD' ? null : claimRuns),
    ...fact('released in term', lease.releasedTerm),
    ...fact(
      'watermark',
      lease.watermark &&
        `${lease.watermark.kind === 'consensus' ? 'height' : 'slot'} ${getHeight(lease.watermark)}`,
    ),
    ...fact('version', lease.version),
  ];
};

const evidenceFacts = (snapshot: ValidatorSnapshot): Fact[] => {
  const evidence = snapshot.lease?.evidence;
  if (!evidence) return [];
  return [
    ...fact('kind', evidence.kind),
    ...fact('node', getNodeName(snapshot, evidence.node)),
    ...fact('term', evidence.term),
    ...fact('by', evidence.by),
    ...fact('at', formatUtc(evidence.atMs)),
    ...fact('how', evidence.how),
  ];
};

const policyFacts = ({ custody, kmsKey, policy, timing }: ValidatorConfig): Fact[] => [
  ...fact(
    'custody',
    custody === 'gate'
      ? `gate: several nodes sign, with the key ${kmsKey === undefined ? 'in each guard' : `in KMS (${kmsKey})`}`
      : null,
  ),
  ...fact('mode', policy.mode),
  ...fact('approvers', policy.approvers.join(', ') || 'nobody'),
  ...fact('quorum', `${policy.quorum}, within ${policy.approvalMs / 1_000} s`),
  ...fact('evidence accepted', policy.evidence.join(', ')),
  ...fact('assumption for lapsed', policy.assumptions.lapsed),
  ...fact('assumption for attested', policy.assumptions.attested),
  ...fact('when AWS cannot be reached', policy.onControlPlaneLoss),
  ...fact(
    'automatic failovers',
    `at most ${policy.maxPerDay} a day, ${timing.coolDownMs / 1_000} s apart`,
  ),
  ...fact('lag allowed', policy.maxLag),
];

const pauseFacts = ({ pause }: ValidatorSnapshot): Fact[] =>
  pause
    ? [
        ...fact('by', pause.by),
        ...fact('since', formatUtc(pause.atMs)),
        ...fact('until', pause.untilMs === undefined ? 'resume' : formatUtc(pause.untilMs)),
        ...fact('reason', pause.reason),
      ]
    : [];

const previewAssessments = (
  snapshot: ValidatorSnapshot,
  config: ValidatorConfig,
  row: ValidatorStatus,
): SimulatedRequest[] => {
  const byWatch = { kind: 'verdict' as const, by: 'watch', reason: '' };
  const now = row.health;
  const cases = [
    { when: 'Watch finds it failing', kind: 'failover', health: 'failing', cause: byWatch },
    {
      when: 'an operator requests a failover now',
      kind: 'failover',
      health: now,
      cause: hypotheticalCause,
    },
    {
      when: 'an operator requests a switchover now',
      kind: 'switchover',
      health: now,
      cause: hypotheticalCause,
    },
  ] as const;
  return cases.map(({ when, health, ...request }) => {
    const state = { ...toPredictionState(snapshot, config, health), ...getChainFacts(config) };
    const assessment = simulateAssess(state, request);
    if (assessment.decision === 'refused') {
      return {
        when,
        code: assessment.code,
        sentence: replaceIdsWithNames(snapshot, assessment.sentence),
        next: assessment.next,
      };
    }
    const approvalNote = assessment.approvalRequired
      ? 'It needs approval. '
      : 'It needs no approval. ';
    return {
      when,
      code: null,
      sentence: approvalNote + replaceIdsWithNames(snapshot, assessment.sentence),
      next: null,
    };
  });
};

const getPauseCommand = ({
  validator,
  paused,
}: ValidatorStatus): ValidatorView['commands'][number] =>
  paused
    ? { what: 'resume', command: `baton resume ${validator}` }
    : { what: 'pause', command: `baton pause ${validator} --for 2h` };

const listCommands = (
  snapshot: ValidatorSnapshot,
  row: ValidatorStatus,
): ValidatorView['commands'] => {
  const { validator } = snapshot;
  return [
    ...(row.waits
      ? [
          {
            what: row.waits.purpose === 'approval' ? 'approve' : 'attest',
            command: row.waits.command,
          },
          { what: 'deny', command: row.waits.deny },
        ]
      : []),
    ...(row.execution === null
      ? []
      : [{ what: 'the last execution', command: `baton explain ${row.execution}` }]),
    { what: 'diagnose', command: `baton doctor ${validator}` },
    ...(snapshot.config?.custody === 'gate'
      ? [{ what: 'its members', command: `baton gate show ${validator}` }]
      : [
          { what: 'fail over', command: `baton failover ${validator}` },
          { what: 'planned move', command: `baton switchover ${validator}` },
        ]),
    getPauseCommand(row),
  ];
};

export const buildValidatorView = (
  snapshot: ValidatorSnapshot,
  options: { readonly atMs: number; readonly dryRun: boolean },
): ValidatorView => {
  const { config } = snapshot;
  const row = buildValidatorStatus(snapshot);
  return {
    atMs: options.atMs,
    dryRun: options.dryRun,
    row,

    lease: leaseFacts(snapshot),
    evidence: evidenceFacts(snapshot),
    policy: config ? policyFacts(config) : [],
    pause: pauseFacts(snapshot),
    // Assess cannot be predicted unless every item was read.
    supposed:
      config && !snapshot.readErrors.unreachable && snapshot.readErrors.malformed === null
        ? previewAssessments(snapshot, config, row)
        : [],
    attempts: snapshot.attempts,
    moves: snapshot.history
      .filter((move) => !snapshot.attempts.some(({ execution }) => execution === move.execution))
      .toSorted((a, b) => b.atMs - a.atMs),
    commands: listCommands(snapshot, row),
  };
};

export const buildMonitoredView = (
  snapshot: MonitoredSnapshot,
  watchAlive: boolean | null,
): ValidatorView => {
  const row = buildMonitoredStatus(snapshot, watchAlive);
  const commands = [
    { what: 'diagnose', command: `baton doctor ${row.validator}` },
    getPauseCommand(row),
    snapshot.prepared
      ? { what: 'test its fences', command: `baton fence-test ${row.validator}` }
      : { what: 'add nodes', command: addNodesCommand },
  ];
  const noFacts = { lease: [], evidence: [], policy: [], pause: [] };
  const noMoves = { supposed: [], attempts: [], moves: [] };
  return { atMs: snapshot.atMs, dryRun: false, row, commands, ...noFacts, ...noMoves };
};
