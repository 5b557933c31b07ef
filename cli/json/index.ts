import { z } from 'zod';
import { policy } from '../../core/config/config.ts';
import { errorCodes } from '../../core/errors.ts';
import { pauseRecord } from '../../core/failover/pause.ts';
import { plannedMove } from '../../core/failover/planned-move.ts';
import { precondition } from '../../core/failover/precondition.ts';
import { fenceResult } from '../../core/fleet/fence-test.ts';
import { approvalRecord } from '../../core/safety/approval.ts';
import { evidenceKinds } from '../../core/safety/evidence.ts';
import { executionName, nodeId, term, validatorId } from '../../core/safety/ids.ts';
import { phases } from '../../core/safety/lease.ts';
import { nodeReport } from '../../core/safety/report.ts';
import { watermark } from '../../core/safety/watermark.ts';
import { levels } from '../../core/view/remarks.ts';
import { verdictStates } from '../../core/watch/verdict.ts';
import { healthStates } from '../doctor/finding.ts';
import { adoptJson } from './adopt-table.ts';
import { jsonOfAlerts } from './alerts.ts';
import { gateJson } from './gate.ts';
import { recoverJson } from './recover.ts';
import { jsonOfUpkeep } from './upkeep.ts';

/**
 * What `--json` prints, by command: published as docs/cli.schema.json. Fields are added, never
 * renamed; the tests hold every command to it.
 */

const text = z.string();
const ms = z.number();
const validator = validatorId;
const lease = z.object({ term, phase: z.enum(phases), holder: nodeId, claim: text });

const status = z.object({
  /** What freezes the whole fleet, in one sentence; null when nothing does. */
  frozen: text.nullable(),
  validators: z.array(
    z.object({
      validator,
      lease: lease
        .extend({ candidate: nodeId, evidence: z.enum(evidenceKinds).nullable() })
        .nullable(),
      /** The pause that holds now. */
      paused: pauseRecord.nullable(),
      /** The planned move that is still to come. */
      planned: plannedMove.nullable(),
      mode: policy.shape.mode,
      health: z.enum([...verdictStates, 'unknown']),
      level: z.enum(levels),
      /** In words; `lease` has the facts. */
      signer: text,
      /** The one that runs, else the last. */
      execution: text.nullable(),
      downSinceMs: ms.nullable(),
      /** Blocks or slots since the last signature. */
      missed: z.number().nullable(),
      remarks: z.array(
        z.object({ level: z.enum(levels), text, command: text.nullable(), runbook: text }),
      ),
      /** What the last test of its fences found; null when that cannot be read. */
      fences: z.object({ ok: z.boolean(), sentence: text }).nullable(),
      nodes: z.array(
        z.object({
          name: text,
          id: nodeId,
          quarantined: z.boolean(),
          /** The report tells of the present only while this is `alive`. */
          guard: z.enum(['alive', 'silent', 'never reported', 'unknown']),
          report: nodeReport.nullable(),
        }),
      ),
      waiting: z
        .object({
          purpose: approvalRecord.shape.purpose,
          plan: text,
          sentence: text,
          expiresAtMs: ms,
        })
        .nullable(),
    }),
  ),
});

const finding = z.object({
  check: text,
  validator: validator.nullable(),
  node: text.nullable(),
  state: z.enum(healthStates),
  sentence: text,
  next: text.nullable(),
});
const count = z.number().int().min(0);
const doctor = z.object({
  counts: z.record(z.enum(healthStates), count),
  findings: z.array(finding),
});

const moved = z.object({
  validator,
  execution: executionName,
  status: text,
  error: text.nullable().exactOptional(),
  cause: text.nullable().exactOptional(),
  /** The execution had asked people for the same move already. */
  joined: z.boolean().exactOptional(),
  /** With --at or --window. */
  planned: z.object({ to: nodeId, notBeforeMs: ms, notAfterMs: ms }).optional(),
});

const answered = z.object({
  validator,
  state: approvalRecord.shape.state,
  counted: count,
  quorum: approvalRecord.shape.quorum,
  execution: executionName.optional(),
});

const explained = z.object({
  execution: executionName,
  status: text,
  error: text.nullable(),
  cause: text.nullable(),
  steps: z.array(z.object({ state: text, startedMs: ms, tookMs: ms, sentence: text })),
  /** What Assess looked at; null when it has not answered. */
  gates: z.array(precondition).nullable(),
});
const preconditionsExplained = z.object({
  validator,
  verdict: z.enum(verdictStates),
  requests: z.array(
    z.object({
      when: text,
      kind: text,
      decision: z.enum(['proceed', 'refused']),
      code: text.nullable(),
    }),
  ),
  /** `verdicts` in the order of `requests`. */
  gates: z.array(
    precondition.omit({ verdict: true }).extend({ verdicts: z.array(precondition.shape.verdict) }),
  ),
});
const outcome = z.object({
  when: text,
  decision: z.enum(['proceed', 'refused']),
  code: text.nullable(),
  sentence: text,
  next: text.nullable(),
  asksPeople: z.boolean(),
});
const policyExplained = z.object({
  validator,
  risk: z.object({
    chain: text,
    downtime: text,
    equivocation: text,
    sources: z.array(text),
    guardSigns: z.boolean(),
  }),
  policy,
  lease: lease.nullable(),
  paused: pauseRecord.nullable(),
  verdict: z.enum(verdictStates),
  failoversWithinADay: count,
  nodes: z.array(
    z.object({ name: text, id: nodeId, holder: z.boolean(), notReady: text.nullable() }),
  ),
  outcomes: z.array(outcome),
});

const history = z.object({
  validator,
  /** Newest first, however they ended. `end` is RUNNING until then. */
  attempts: z.array(
    z.object({
      execution: text,
      startedMs: ms,
      askedBy: text,
      answeredBy: z.array(text),
      end: text,
      sentence: text.nullable(),
      downMs: ms.nullable(),
    }),
  ),
  moves: z.array(
    z.object({
      execution: text,
      settledMs: ms,
      status: text.nullable(),
      end: text.nullable(),
      sentence: text.nullable(),
      tookMs: ms.nullable(),
      evidence: z.enum(evidenceKinds).nullable(),
    }),
  ),
});

const figures = z.object({
  runs: count,
  drills: count,
  ends: z.record(text, count),
  recoveries: count,
  medianMs: ms.nullable(),
  longestMs: ms.nullable(),
  within: count,
  /** 0 to 1. */
  share: z.number().nullable(),
});
const reported = z.object({
  /** Null for the whole fleet. */
  validator: validator.nullable(),
  now: figures,
  before: figures,
  trend: z.enum(['faster', 'slower', 'same']).nullable(),
  movedDays: count.nullable(),
  drillOverdue: z.boolean(),
  forgotten: count,
});
const report = z.object({
  days: count,
  objectiveSeconds: z.number(),
  knownSinceMs: ms,
  unread: count,
  validators: z.array(reported),
  fleet: reported,
  runs: z.array(
    z.object({
      execution: executionName,
      kind: z.enum(['failover', 'by-hand', 'drill']),
      startedMs: ms,
      end: text,
      tookTerm: z.boolean(),
      toSignatureMs: ms.nullable(),
      askedMs: ms,
    }),
  ),
});

const hash = z.string().regex(/^[a-f0-9]{64}$/);
const bundle = z.object({
  validator,
  execution: executionName,
  file: text,
  records: count,
  last: hash,
});
const verified = z.object({
  file: text,
  ok: z.boolean(),
  /** Where it is broken: a line of the file, null for the whole of it. */
  broken: z.object({ line: count.nullable(), why: text }).nullable(),
  execution: text.nullable(),
  records: count,
  last: hash.nullable(),
  expected: z.boolean().nullable(),
  claims: z.array(
    z.object({ claim: text, state: z.enum(['holds', 'broken', 'unknown']), sentence: text }),
  ),
});

const drill = z.object({
  ok: z.boolean(),
  signedTwice: z.boolean(),
  scenario: text,
  chain: text,
  end: text,
  expectedEnd: text,
  findings: z.object({ doubleSigned: count, late: count, missed: count, how: text }),
  verdictToSignatureMs: ms.nullable(),
  faultToVerdictMs: ms.nullable(),
  totalMs: ms,
  called: count,
  sentence: text,
});

const planned = z.object({
  /** Its id, 64 hex digits. */
  plan: text,
  counts: z.object({ enrol: count, change: count, unchanged: count, kept: count }),
  risky: count,
  changes: z.array(
    z.object({
      validator,
      kind: z.enum(['enrol', 'change', 'unchanged']),
      timing: text,
      fields: z.array(
        z.object({
          op: z.enum(['+', '~', '-']),
          path: text,
          before: text.nullable(),
          after: text.nullable(),
          consequence: text.nullable(),
          risky: z.boolean(),
        }),
      ),
    }),
  ),
  /** Configured, and not in the file: they stay. */
  kept: z.array(validator),
});

const initialized = z.object({
  file: text,
  validator,
  written: z.boolean(),
  timing: text,
  nodes: z.array(
    z.object({
      node: text,
      role: text,
      tags: z.record(text, text),
      keys: z.array(text),
      policies: z.array(text),
      guard: z.record(text, z.unknown()),
      install: text,
    }),
  ),
  commands: z.array(text),
});

const timings = {
  approvedMs: ms.nullable(),
  termTakenMs: ms.nullable(),
  fencedMs: ms.nullable(),
  releasedMs: ms.nullable(),
  signedMs: ms.nullable(),
  endedMs: ms.nullable(),
  askedMs: ms,
};
/** With --real; times are counted from the start of each execution. */
const drillReal = z.object({
  validator,
  ok: z.boolean(),
  legs: z.array(
    z.object({
      way: z.enum(['there', 'back']),
      execution: executionName,
      status: text,
      error: text.nullable(),
      cause: text.nullable(),
      ...timings,
    }),
  ),
  /** The execution that goes on by itself after an interruption. */
  open: executionName.nullable(),
  holder: nodeId.nullable(),
  why: text.nullable(),
  next: text.nullable(),
});

/** By the name of the command; `error` is what each prints when it fails. */

const fenceTestJson = z.object({
  ok: z.boolean(),
  validators: z.array(
    z.object({
      validator: validatorId,
      ok: z.boolean(),
      sentence: text,
      results: z.array(fenceResult),
    }),
  ),
});

const usd = z.number().min(0);
const lines = z.array(z.strictObject({ what: z.string(), usd }));

/** All in US dollars a month. */
const costJson = z.object({
  prices: z.object({ date: z.string(), region: z.string() }),
  stack: lines,
  validators: z.array(
    z.object({
      validator: validatorId,
      custody: z.enum(['release', 'gate']),
      nodes: z.number().int().min(1),
      lines,
      usd,
    }),
  ),
  usd,
  perValidatorUsd: usd,
  /** Of three small machines, for comparison. */
  quorumUsd: usd,
});

export const cliJson = {
  eject: z.object({ folder: text, version: text }),
  local: z.union([
    z.object({
      page: text,
      slack: text,
      folder: text,
      validators: z.array(
        z.object({
          validator: text,
          chain: text,
          head: z.number(),
          doubleSigned: z.number(),
          nodes: z.array(z.object({ node: text, id: text, state: text })),
        }),
      ),
    }),
    z.object({ variables: z.record(text, text) }),
    z.object({ sentence: text }),
  ]),
  error: z.object({
    error: z.object({
      code: z.enum([...errorCodes, 'Unexpected']),
      message: text,
      fix: text,
      field: text.optional(),
    }),
  }),
  'adopt-table': adoptJson,
  'lock-secrets': z.object({
    key: z.string(),
    locked: z.array(z.string()),
    stranded: z.array(z.string()),
  }),
  seal: z.object({
    validator,
    sealed: z.literal(true),
    staged: z.boolean(),
    recovery: text.nullable(),
    publicKey: text.nullable(),
    watermark: watermark.nullable(),
  }),
  init: initialized,
  plan: planned,
  apply: z.object({
    changes: z.array(z.object({ validator, kind: z.enum(['enrol', 'change', 'unchanged']) })),
    applied: z.boolean(),
  }),
  /** With --watch an object for each change, and at the end how often it looked. */
  status: z.union([status, z.object({ looks: count })]),
  doctor,
  failover: moved,
  switchover: moved,
  'lower-floor': moved,
  recover: recoverJson,
  cancel: z.object({ validator, execution: executionName, cancelled: z.boolean(), by: text }),
  cost: costJson,
  'export-state': z.object({ validator, format: text, watermark, state: z.unknown() }),
  readmit: z.object({ validator, node: nodeId, readmitted: z.boolean() }),
  approve: answered,
  deny: answered,
  attest: answered,
  explain: z.union([explained, policyExplained, preconditionsExplained]),
  history,
  report,
  bundle,
  'verify-bundle': verified,
  pause: z.object({
    validator,
    paused: z.literal(true),
    by: text,
    reason: text,
    untilMs: ms.nullable(),
  }),
  resume: z.object({ validator, paused: z.literal(false) }),
  ...jsonOfAlerts,
  ...jsonOfUpkeep,
  'fence-test': fenceTestJson,
  gate: gateJson,
  completion: z.object({ shell: z.enum(['bash', 'zsh', 'fish']), script: text }),
  drill: z.union([drill, drillReal]),
} as const;

/** A command's name, or `error`. */
export type OutputName = keyof typeof cliJson;

type Primitive = string | number | boolean | null | undefined;
type DeepReadonly<T> = unknown extends T
  ? T
  : T extends Primitive
    ? T
    : { readonly [Key in keyof T]: DeepReadonly<T[Key]> };

/** The object that a command prints with `--json`. */
export type JsonOutput<Name extends OutputName> = DeepReadonly<z.output<(typeof cliJson)[Name]>>;
