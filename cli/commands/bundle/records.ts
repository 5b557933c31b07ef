import { z } from 'zod';
import type {
  Execution,
  FullEvent,
  WorkflowEvent,
} from '../../../adapters/aws/workflow/workflow.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { redactUrls } from '../../../core/config/vantage.ts';
import { plan as planSchema } from '../../../core/failover/plan.ts';
import { listUnknownFields, restoreUnknownFields } from '../../../core/other-builds.ts';
import { tryParseJson } from '../../../core/parse.ts';
import type { WaitingRecord } from '../../../core/safety/approval.ts';
import type { BatchId } from '../../../core/safety/ids.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { computeTimings } from '../../operations/timings.ts';
import { findAssessment } from '../../operations/bundle/assessment.ts';
import { withoutSecrets, type BundleRecord } from '../../operations/bundle/format.ts';
import type { ListContent } from '../../operations/bundle/list.ts';

/** Turns what is known about one execution into bundle records. Does no I/O. */

export interface BundleSources {
  readonly validator: string;
  readonly execution: string;
  readonly madeBy: string;
  /** By the wall clock of the machine that creates the bundle. */
  readonly madeAtMs: number;
  /** Version of the command line that creates the bundle. */
  readonly version: string;
  readonly end: Execution;
  readonly events: readonly FullEvent[];
  /** The same events, as `baton explain` reads them. */
  readonly workflowEvents: readonly WorkflowEvent[];
  readonly lease: Lease | undefined;
  readonly stored: { readonly config: ValidatorConfig; readonly hash: string } | undefined;
  readonly approvals: readonly WaitingRecord[];
  /** Set if the plan is one move of a list. */
  readonly list?: ListContent | undefined;
  readonly reports: readonly NodeReport[];
}

/** @returns undefined unless the text is a JSON object. */
const parseObject = (text: unknown): Record<string, unknown> | undefined =>
  tryParseJson(z.record(z.string(), z.unknown()), String(text));

const parseDetail = (event: FullEvent, name: string): Record<string, unknown> | undefined =>
  parseObject(event.details[name]);

/** The input that the execution was started with. */
export const findInput = (events: readonly FullEvent[]): Record<string, unknown> | undefined => {
  const [first] = events;
  return first && parseDetail(first, 'input');
};

/** Ids of the approval records that the events mention. */
export const findApprovalIds = (events: readonly FullEvent[]): string[] => {
  const found = new Set<string>();
  const id = /"approvalId":"([a-f0-9]{32})"/g;
  for (const { details } of events) {
    for (const value of Object.values(details)) {
      for (const [, approvalId = ''] of String(value).matchAll(id)) found.add(approvalId);
    }
  }
  return [...found];
};

const planRecords = (events: readonly FullEvent[]): BundleRecord[] => {
  const found = findAssessment(
    events
      .filter(({ type }) => type.endsWith('StateExited'))
      .map((event) => ({
        name: event.details['name'],
        output: parseDetail(event, 'output') ?? {},
      })),
  );
  const plan = planSchema.safeParse(found?.['plan']);
  return plan.success
    ? [{ kind: 'plan', content: { plan: plan.data, planHash: found?.['planHash'] } }]
    : [];
};

/** The list of moves that the execution's plan names. */
export const findBatchId = (events: readonly FullEvent[]): BatchId | undefined =>
  planSchema.safeParse(planRecords(events)[0]?.content['plan']).data?.batch?.id;

/** The states on whose outputs `baton verify-bundle` relies. */
const checkedStates: readonly unknown[] = ['Assess', 'Reassess', 'TakeTerm', 'Fence', 'ReleaseKey'];

const findUnreadableOutput = (event: FullEvent): string | undefined => {
  if (event.type !== 'TaskStateExited' || !checkedStates.includes(event.details['name']))
    return undefined;
  const output = parseDetail(event, 'output');
  if (output === undefined) return `the output in event ${event.id}`;
  const [issue] = planSchema.optional().safeParse(output['plan']).error?.issues ?? [];
  return (
    issue &&
    `the plan in event ${event.id} (${['plan', ...issue.path].join('.')}: ${issue.message})`
  );
};

/** Names a part that this version cannot record truthfully, if there is one. */
export const findUnreadablePart = ({
  events,
  stored,
  list,
}: Pick<BundleSources, 'events' | 'stored' | 'list'>): string | undefined => {
  // Without an unknown field these would not match their hashes, and with it they might hold a secret.
  const hashed = { configuration: stored?.config, 'list of moves': list?.batch };
  for (const [name, value] of Object.entries(hashed)) {
    const [field] = listUnknownFields(value);
    if (field !== undefined) return `the field ${field} in the ${name}`;
  }
  return events.map(findUnreadableOutput).find((part) => part !== undefined);
};

/** The verdict of a state is in a different field of its output, depending on the state. */
const findVerdict = (output: Record<string, unknown>): string => {
  const found = [
    output['code'],
    output['decision'],
    output['answer'],
    output['state'],
    output['Error'],
  ].find((value) => typeof value === 'string');
  return typeof found === 'string' ? found : 'done';
};

const preconditionRecords = (events: readonly FullEvent[]): BundleRecord[] =>
  events.flatMap((event): BundleRecord[] => {
    if (event.type !== 'TaskStateExited') return [];
    const output = parseDetail(event, 'output') ?? {};
    const message = output['sentence'] ?? output['Cause'] ?? null;
    return [
      {
        kind: 'gate',
        content: {
          gate: event.details['name'],
          event: event.id,
          atMs: event.atMs,
          verdict: findVerdict(output),
          sentence: message,
        },
      },
    ];
  });

/**
 * The lease holds the complete proof only until the next term is taken. After that, only the output
 * of the Fence state is left.
 */
const evidenceRecords = ({ events, lease, execution }: BundleSources): BundleRecord[] => {
  const fromLease =
    lease?.evidence && lease.claim === execution
      ? [{ kind: 'evidence', content: { source: 'lease', ...lease.evidence } satisfies object }]
      : [];
  const fromWorkflow = events.flatMap((event): BundleRecord[] => {
    const output =
      event.type.endsWith('StateExited') && event.details['name'] === 'Fence'
        ? parseDetail(event, 'output')
        : undefined;
    return output?.['state'] === 'fenced'
      ? [
          {
            kind: 'evidence',
            content: {
              source: 'workflow',
              kind: output['kind'],
              atMs: event.atMs,
              how: output['sentence'],
            },
          },
        ]
      : [];
  });
  return [...fromLease, ...fromWorkflow];
};

const requestIdPattern = /request ?id:? ?"?([a-f0-9-]{32,36})/gi;

/** AWS request ids in event order, from Lambda responses and from error messages. */
const requestRecords = (events: readonly FullEvent[]): BundleRecord[] =>
  events.flatMap(({ id, details }): BundleRecord[] => {
    const output = parseObject(details['output']);
    const metadata = z
      .looseObject({ RequestId: z.string() })
      .safeParse(output?.['SdkResponseMetadata']).data;
    const headers = z
      .looseObject({
        AllHttpHeaders: z.looseObject({ 'X-Amzn-Trace-Id': z.array(z.string()).optional() }),
      })
      .safeParse(output?.['SdkHttpMetadata']).data;
    const idsInCause = [...JSON.stringify(details['cause'] ?? '').matchAll(requestIdPattern)].map(
      ([, requestId = '']) => requestId,
    );
    const requestIds = [...new Set([...(metadata ? [metadata.RequestId] : []), ...idsInCause])];
    const trace = headers?.AllHttpHeaders['X-Amzn-Trace-Id']?.[0] ?? null;
    const version =
      typeof output?.['ExecutedVersion'] === 'string' ? output['ExecutedVersion'] : null;
    return requestIds.map((requestId) => ({
      kind: 'request',
      content: { event: id, requestId, trace, version },
    }));
  });

/** Parses the details that are JSON strings, so that a reader need not parse twice. */
const eventRecord = ({ id, type, atMs, before, details }: FullEvent): BundleRecord => {
  const parsedDetails = Object.fromEntries(
    Object.entries(details).map(([name, value]) => [
      name,
      ['input', 'output', 'parameters'].includes(name) ? (parseObject(value) ?? value) : value,
    ]),
  );
  return { kind: 'event', content: { id, type, atMs, before, ...parsedDetails } };
};

const leaseRecord = (lease: Lease): BundleRecord => {
  const { sealed, ...rest } = lease;
  return {
    kind: 'lease',
    content: { ...rest, sealedFor: sealed ? { node: sealed.node, term: sealed.term } : null },
  };
};

/** These records must still match their hashes, and hold no secret. */
const unredactedKinds: readonly string[] = ['plan', 'config', 'list'];

/** A URL may hold a credential. Without it, the configuration no longer matches its hash. */
const configRecord = ({ config, hash }: NonNullable<BundleSources['stored']>): BundleRecord => {
  const redacted = {
    ...config,
    vantages: redactUrls(config.vantages),
    nodes: redactUrls(config.nodes),
  };
  const isChanged = JSON.stringify(redacted) !== JSON.stringify(config);
  return {
    kind: 'config',
    content: { hash, config: redacted, ...(isChanged && { redacted: true }) },
  };
};

/** The value as it will be read back, without undefined fields. */
const roundTrip = (value: unknown): Record<string, unknown> =>
  JSON.parse(JSON.stringify(value)) as Record<string, unknown>;

/** @returns the records, without task tokens and key material. */
export const buildRecords = (sources: BundleSources): BundleRecord[] => {
  const { events, stored, lease, end } = sources;
  const input = findInput(events);
  const records: BundleRecord[] = [
    {
      kind: 'bundle',
      content: { madeBy: sources.madeBy, madeAtMs: sources.madeAtMs, version: sources.version },
    },
    {
      kind: 'execution',
      content: { validator: sources.validator, execution: sources.execution, ...end },
    },
    ...(input ? [{ kind: 'input', content: input }] : []),
    ...planRecords(events),
    ...(stored ? [configRecord(stored)] : []),
    ...preconditionRecords(events),
    ...sources.approvals.map((approval) => ({ kind: 'people', content: { ...approval } })),
    ...(sources.list ? [{ kind: 'list', content: sources.list }] : []),
    ...evidenceRecords(sources),
    ...(lease ? [leaseRecord(lease)] : []),
    ...sources.reports.map((report) => ({ kind: 'node', content: { ...report } })),
    {
      kind: 'timings',
      content: { startedMs: end.startedMs ?? null, ...computeTimings(sources.workflowEvents) },
    },
    ...requestRecords(events),
    ...events.map(eventRecord),
  ];
  return records.map(({ kind, content }) => ({
    kind,
    content: roundTrip(
      unredactedKinds.includes(kind) ? content : withoutSecrets(restoreUnknownFields(content)),
    ),
  }));
};
