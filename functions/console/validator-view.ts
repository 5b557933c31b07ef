import type { ValidatorConfig } from '../../core/config/config.ts';
import { utcOf } from '../../core/safety/time.ts';
import { heightOf } from '../../core/safety/watermark.ts';
import { byPerson, supposeOf } from '../../core/view/could-move.ts';
import type { ValidatorSnapshot } from '../../core/view/snapshot.ts';
import { statusOf, type ValidatorStatus } from '../../core/view/status.ts';
import { nameOf, withNames } from '../../core/view/words.ts';
import type { Fact, Supposed, ValidatorView } from '../../core/view/failover.ts';

/** Everything that the page of one validator says. */

const fact = (name: string, value: string | number | null | undefined): Fact[] =>
  value === null || value === undefined ? [] : [{ name, value: String(value) }];

const leaseFacts = (seen: ValidatorSnapshot): Fact[] => {
  const { lease } = seen;
  if (!lease) return [];
  const claimRuns = seen.claimRunning ? 'yes' : 'no: it has ended';
  return [
    ...fact('term', lease.term),
    ...fact('phase', lease.phase),
    ...fact('recorded active', `${nameOf(seen, lease.holder)} (${lease.holder})`),
    ...(lease.candidate === lease.holder
      ? []
      : fact('candidate', `${nameOf(seen, lease.candidate)} (${lease.candidate})`)),
    ...fact('claim', lease.claim),
    ...fact('claim runs', lease.phase === 'HELD' ? null : claimRuns),
    ...fact('released in term', lease.releasedTerm),
    ...fact(
      'watermark',
      lease.watermark &&
        `${lease.watermark.kind === 'consensus' ? 'height' : 'slot'} ${heightOf(lease.watermark)}`,
    ),
    ...fact('version', lease.version),
  ];
};

const evidenceFacts = (seen: ValidatorSnapshot): Fact[] => {
  const found = seen.lease?.evidence;
  if (!found) return [];
  return [
    ...fact('kind', found.kind),
    ...fact('node', nameOf(seen, found.node)),
    ...fact('term', found.term),
    ...fact('by', found.by),
    ...fact('at', utcOf(found.atMs)),
    ...fact('how', found.how),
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
  ...fact('lapsed rests on', policy.assumptions.lapsed),
  ...fact('attested rests on', policy.assumptions.attested),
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
        ...fact('since', utcOf(pause.atMs)),
        ...fact('until', pause.untilMs === undefined ? 'resume' : utcOf(pause.untilMs)),
        ...fact('reason', pause.reason),
      ]
    : [];

const supposedOf = (
  seen: ValidatorSnapshot,
  config: ValidatorConfig,
  row: ValidatorStatus,
): Supposed[] => {
  const byWatch = { kind: 'verdict' as const, by: 'watch', reason: 'supposed' };
  const now = row.health;
  const cases = [
    { when: 'the watch finds it failing', kind: 'failover', health: 'failing', cause: byWatch },
    { when: 'a person asks for a failover now', kind: 'failover', health: now, cause: byPerson },
    {
      when: 'a person asks for a switchover now',
      kind: 'switchover',
      health: now,
      cause: byPerson,
    },
  ] as const;
  return cases.map(({ when, ...of }) => {
    const found = supposeOf(seen, config, { ...of, nodes: row.nodes });
    if (found.decision === 'refused') {
      return {
        when,
        code: found.code,
        sentence: withNames(seen, found.sentence),
        next: found.next,
      };
    }
    const asked = found.approvalRequired ? 'It needs approval. ' : 'It needs no approval. ';
    return {
      when,
      code: null,
      sentence: asked + withNames(seen, found.sentence.replace(/ Reason: supposed$/, '')),
      next: null,
    };
  });
};

const commandsOf = (seen: ValidatorSnapshot, row: ValidatorStatus): ValidatorView['commands'] => {
  const { validator } = seen;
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
    { what: 'look', command: `baton doctor ${validator}` },
    { what: 'fail over', command: `baton failover ${validator}` },
    { what: 'planned move', command: `baton switchover ${validator}` },
    row.paused
      ? { what: 'resume', command: `baton resume ${validator}` }
      : { what: 'pause', command: `baton pause ${validator} --for 2h` },
  ];
};

export const validatorView = (
  seen: ValidatorSnapshot,
  of: { readonly atMs: number; readonly dryRun: boolean },
): ValidatorView => {
  const { config } = seen;
  const row = statusOf(seen);
  return {
    atMs: of.atMs,
    dryRun: of.dryRun,
    row,

    lease: leaseFacts(seen),
    evidence: evidenceFacts(seen),
    policy: config ? policyFacts(config) : [],
    pause: pauseFacts(seen),
    // Without all of it nobody can say what Assess would answer.
    supposed:
      config && !seen.trouble.unseen && seen.trouble.broken === null
        ? supposedOf(seen, config, row)
        : [],
    attempts: seen.attempts,
    moves: seen.history
      .filter((one) => !seen.attempts.some(({ execution }) => execution === one.execution))
      .toSorted((a, b) => b.atMs - a.atMs),
    commands: commandsOf(seen, row),
  };
};
