import type { ChainTable } from '../../core/config/chain-rules.ts';
import type { NodeConfig, ValidatorConfig } from '../../core/config/config.ts';
import { notReady } from '../../core/failover/standby.ts';
import {
  failedOf,
  sayFences,
  wantedFences,
  type FenceTestRecord,
} from '../../core/fleet/fence-test.ts';
import { daysSince, silentIn, type ReportSnapshot } from '../../core/fleet/survey.ts';
import { workTogether } from '../../core/guard/builds.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { EpochMs } from '../../core/safety/time.ts';
import { whoMaySign } from '../../core/view/standing.ts';
import {
  fail,
  not,
  ok,
  seenAs,
  unseenAs,
  valueOf,
  type Finding,
  type Observed,
  type Diagnosis,
} from './finding.ts';
import {
  tellApprovers,
  tellConfig,
  tellPrincipals,
  tellTiming,
  tellVantages,
} from './judge-config.ts';

/** Whether a failover could go well now. Pure: `baton doctor` reads, this judges. */

/** What is not of one validator. */
export interface StackSeen {
  readonly table: {
    readonly state: 'safe' | 'unsafe' | 'unknown';
    readonly sentence: string;
    readonly next?: string;
  };
  /** What freezes the fleet, or null. */
  readonly frozen: Observed<{ readonly sentence: string } | null>;
  /** The caller's ARN. */
  readonly caller: Observed<string>;
  readonly fleet: Observed<readonly ValidatorId[]>;
  /** When the last alert test was acknowledged; null for never. */
  readonly acknowledgedMs: Observed<number | null>;
}

/** One validator as it was read. */
export interface ValidatorSeen {
  readonly validator: ValidatorId;
  readonly caller: Observed<string>;
  readonly config: Observed<ValidatorConfig | undefined>;
  readonly lease: Observed<Lease | undefined>;
  readonly claimRunning: Observed<boolean>;
  /** The pause that holds now. */
  readonly pause: Observed<{ readonly by: string; readonly reason: string } | undefined>;
  readonly history: Observed<readonly { readonly atMs: number }[]>;
  /** What the last test of its fences found. */
  readonly fenceTest: Observed<FenceTestRecord | undefined>;
  /** Whether a sealed key lies in the vault; null when it was not asked for. */
  readonly vault: Observed<boolean> | null;
  /** Nodes that were fenced and not brought back. */
  readonly quarantined: Observed<readonly NodeId[]>;
  /** The reports of its nodes, read twice, some seconds apart. */
  readonly looks: Observed<{ readonly before: ReportSnapshot; readonly after: ReportSnapshot }>;
}

/** Days until practice is called overdue: what the stack's alarms begin with. */
export const overdueDays = { drill: 90, alertTest: 30 } as const;

const tableStates = { safe: 'ok', unsafe: 'fail', unknown: 'unknown' } as const;

/** @returns the findings that are of the whole stack. */
export const judgeStack = (seen: StackSeen, nowMs: EpochMs): Finding[] => {
  const { table, fleet } = seen;
  const safe = table.state === 'safe';
  const tableNext =
    'Use a single-Region or strongly consistent table, and a role that may call dynamodb:DescribeTable on it.';
  const told: [string, Diagnosis][] = [
    [
      'table',
      {
        state: tableStates[table.state],
        sentence: table.sentence,
        next: safe ? null : (table.next ?? tableNext),
      },
    ],
    [
      'caller',
      seenAs(seen.caller, 'Log in (for example: aws sso login) and run it again.', (arn) =>
        ok(`You are ${arn}.`),
      ),
    ],
    [
      'fleet',
      seenAs(fleet, 'baton status', ({ length }) =>
        length === 0
          ? fail('No validator is configured.', 'baton apply validators.yaml')
          : ok(`Validators configured: ${length}.`),
      ),
    ],
    [
      'breaker',
      seenAs(seen.frozen, 'baton breaker', (frozen) =>
        frozen === null ? ok('The breaker is closed.') : fail(frozen.sentence, 'baton breaker'),
      ),
    ],
    [
      'alert-test',
      seenAs(seen.acknowledgedMs, 'baton alert-test', (atMs) => {
        if (atMs === null) {
          return not('warn', 'Nobody has ever acknowledged an alert test.', 'baton alert-test');
        }
        const days = daysSince(atMs, nowMs);
        const sentence = `An alert test was acknowledged ${days} days ago.`;
        return days >= overdueDays.alertTest
          ? not('warn', sentence, 'baton alert-test')
          : ok(sentence);
      }),
    ],
  ];
  return told.map(([check, one]) => ({ check, validator: null, node: null, ...one }));
};

const tellLease = (
  { validator, lease, claimRunning }: ValidatorSeen,
  config: ValidatorConfig,
): Diagnosis =>
  seenAs(lease, `baton status ${validator}`, (found) => {
    const who = whoMaySign({ config, lease: found });
    if (config.custody === 'gate') return ok(who);
    if (!found) return fail(who, 'baton apply validators.yaml');
    const holder = config.nodes.find(({ id }) => id === found.holder);
    if (!holder) {
      return fail(
        `The recorded active ${found.holder} is not among the nodes.`,
        'Put it back into validators.yaml, then: baton apply validators.yaml',
      );
    }
    if (found.phase === 'HELD') return ok(who);
    const where = `Term ${found.term} is ${found.phase}`;
    return seenAs(claimRunning, `baton explain ${found.claim}`, (running) =>
      running
        ? not('warn', `${where}; ${found.claim} is running.`, `baton explain ${found.claim}`)
        : fail(
            `${where} and ${found.claim} has ended. Baton will not continue automatically.`,
            `baton failover ${validator}`,
          ),
    );
  });

const tellDrill = (
  { validator, history }: ValidatorSeen,
  { nodes, custody }: ValidatorConfig,
  nowMs: EpochMs,
): Diagnosis => {
  if (custody === 'gate') return ok('Custody gate: there is nothing to move.');
  const next = `baton switchover ${validator} --reason drill`;
  if (nodes.length < 2) {
    return not(
      'warn',
      'It has one node only: there is nowhere to move to.',
      'Add a node to validators.yaml, then: baton apply validators.yaml',
    );
  }
  return seenAs(history, next, (failovers) => {
    if (failovers.length === 0) return not('warn', 'It has never been moved.', next);
    const days = daysSince(Math.max(...failovers.map(({ atMs }) => atMs)), nowMs);
    return days >= overdueDays.drill
      ? not('warn', `It was moved ${days} days ago.`, next)
      : ok(`It was moved ${days} days ago.`);
  });
};

const tellFences = (
  { validator, fenceTest }: ValidatorSeen,
  config: ValidatorConfig,
  nowMs: EpochMs,
): Diagnosis => {
  if (config.custody === 'gate') {
    return ok('Custody gate: nobody is fenced; closing the arbiter ends all signing.');
  }
  const next = `baton fence-test ${validator}`;
  return seenAs(fenceTest, next, (record) => {
    const { ok: well, sentence } = sayFences({ config, record }, nowMs);
    return well
      ? ok(sentence)
      : not(failedOf(wantedFences(config), record).length > 0 ? 'fail' : 'warn', sentence, next);
  });
};

const tellKey = ({ validator, vault }: ValidatorSeen, { kmsKey }: ValidatorConfig): Diagnosis => {
  if (kmsKey !== undefined) {
    if (vault !== null && valueOf(vault) === true) {
      return not(
        'warn',
        'The key is in KMS, but the vault also holds a sealed key. Baton cannot tell whether they are the same.',
        `baton gate show ${validator}`,
      );
    }
    return ok('The key is in KMS, so none is sealed.');
  }
  const next = `baton doctor ${validator} --vault   (as custodian)`;
  if (vault === null) {
    return not(
      'unchecked',
      'Not checked: only a custodian may see whether the key is sealed.',
      next,
    );
  }
  return seenAs(vault, next, (sealed) =>
    sealed
      ? ok('The key is sealed.')
      : fail('No key is sealed: none can be released.', `baton seal ${validator} --key-file FILE`),
  );
};

const restart = (validator: ValidatorId): string =>
  `On that machine: sudo systemctl restart baton-guard@${validator}.service`;

type NamedDiagnosis = [check: string, node: string | null, told: Diagnosis];

/**
 * The reports that rose while they were watched: what others say is old, and counts for nothing.
 */
type Fresh = ReportSnapshot;

const tellArmed = (config: ValidatorConfig, lease: Lease, fresh: Fresh): Diagnosis => {
  const report = fresh[lease.holder];
  if (config.policy.onControlPlaneLoss === 'hold') {
    return ok('By policy it keeps signing when it cannot read the lease.');
  }
  if (lease.phase !== 'HELD') {
    return not('unknown', `Nobody holds term ${lease.term} yet.`, `baton status ${config.id}`);
  }
  if (!report) return not('unknown', 'Unknown: its guard is silent.', restart(config.id));
  return report.armed && report.armedTerm === lease.releasedTerm
    ? ok(
        `It stops by itself ${report.leaseMs} ms after it last read the lease${report.asks ? ', unless every other guard promises' : ''}.`,
      )
    : fail(
        `Its guard is not armed for term ${lease.releasedTerm}: a lapsed lease will not count as proof.`,
        `Only a new term arms a guard. Check onControlPlaneLoss in the standbys' files, then: baton switchover ${config.id}`,
      );
};

const tellBuilds = (config: ValidatorConfig, fresh: Fresh): Diagnosis => {
  const builds = [...new Set(config.nodes.flatMap(({ id }) => fresh[id]?.build ?? []))];
  if (builds.length === 0) {
    return not('unknown', 'No guard reports its build.', `baton status ${config.id}`);
  }
  if (builds.length === 1) return ok(`Every guard is build ${builds.join()}.`);
  const mixed = `The guards run builds ${builds.join(', ')}`;
  return workTogether(builds)
    ? ok(`${mixed}, which work together.`)
    : fail(`${mixed}, which share no protocol.`, `baton upgrade ${config.id}`);
};

const tellNode = (
  config: ValidatorConfig,
  { id, name }: NodeConfig,
  of: { fresh: Fresh; known: boolean; head: number; quarantined: Observed<readonly NodeId[]> },
): NamedDiagnosis[] => {
  const next = restart(config.id);
  const report = of.fresh[id];
  if (!report) {
    const why = of.known ? 'Its guard has stopped reporting.' : 'Its guard has never reported.';
    return [
      ['guard', name, fail(why, next)],
      ['ready', name, not('unknown', 'Unknown: there is no recent report.', next)],
    ];
  }
  const status = `baton status ${config.id}`;
  const ready = seenAs(of.quarantined, status, (held): Diagnosis => {
    if (held.includes(id)) {
      return fail(
        'Not ready: it was fenced and has not been readmitted.',
        `baton readmit ${config.id} ${name}`,
      );
    }
    const why = notReady({ config, node: id, report, head: of.head, build: undefined });
    return why === null
      ? ok(`Synced, at height ${String(report.height)}.`)
      : fail(`Not ready: ${why}.`, status);
  });
  return [
    ['guard', name, ok('Its guard is alive.')],
    ['ready', name, ready],
  ];
};

const tellGuards = (
  config: ValidatorConfig,
  { lease, quarantined }: { lease: Lease | undefined; quarantined: Observed<readonly NodeId[]> },
  { before, after }: { before: ReportSnapshot; after: ReportSnapshot },
): NamedDiagnosis[] => {
  const ids = config.nodes.map(({ id }) => id);
  const silent = silentIn(ids, [before, after]);
  const fresh: Fresh = Object.fromEntries(
    ids.filter((id) => !silent.includes(id)).map((id) => [id, after[id]]),
  );
  const head = Math.max(...ids.map((id) => fresh[id]?.height ?? 0));
  const holders = config.nodes.filter(({ id }) => id === lease?.holder);
  return [
    ...config.nodes.flatMap((node) =>
      tellNode(config, node, { fresh, known: after[node.id] !== undefined, head, quarantined }),
    ),
    ...holders.map(({ name }): NamedDiagnosis => [
      'armed',
      name,
      tellArmed(config, lease as Lease, fresh),
    ]),
    ['builds', null, tellBuilds(config, fresh)],
  ];
};

const tellPause = ({ validator, pause }: ValidatorSeen): Diagnosis =>
  seenAs(pause, `baton status ${validator}`, (found) =>
    found
      ? not(
          'warn',
          `Paused by ${found.by}: ${found.reason}. No failover starts.`,
          `baton resume ${validator}`,
        )
      : ok('Not paused.'),
  );

interface DoctorContext {
  readonly nowMs: EpochMs;
  readonly chains: ChainTable;
}

const ofOne = (
  seen: ValidatorSeen,
  config: ValidatorConfig,
  { nowMs, chains }: DoctorContext,
): NamedDiagnosis[] => {
  const { looks } = seen;
  return [
    ['configuration', null, tellConfig(config, chains)],
    ['lease', null, tellLease(seen, config)],
    ['pause', null, tellPause(seen)],
    ['principals', null, tellPrincipals(config)],
    ['vantages', null, tellVantages(config)],
    ['approvers', null, tellApprovers(config, seen.caller)],
    ['timing', null, tellTiming(config)],
    ['key', null, tellKey(seen, config)],
    ['drill', null, tellDrill(seen, config, nowMs)],
    ['fences', null, tellFences(seen, config, nowMs)],
    ...('value' in looks
      ? tellGuards(
          config,
          { lease: valueOf(seen.lease), quarantined: seen.quarantined },
          looks.value,
        )
      : [['guards', null, unseenAs(looks, `baton status ${config.id}`)] as NamedDiagnosis]),
  ];
};

/** @returns the findings of one validator. Without its configuration nothing else can be told. */
export const judgeValidator = (seen: ValidatorSeen, by: DoctorContext): Finding[] => {
  const { validator } = seen;
  const config = valueOf(seen.config);
  const missing = (): Diagnosis => fail('It is not configured.', 'baton apply validators.yaml');
  const told = config
    ? ofOne(seen, config, by)
    : [['configuration', null, seenAs(seen.config, `baton status ${validator}`, missing)] as const];
  return told.map(([check, node, one]) => ({ check, validator, node, ...one }));
};
