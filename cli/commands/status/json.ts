import { z } from 'zod';
import { policy } from '../../../core/config/config.ts';
import { pauseRecord } from '../../../core/failover/limits/pause.ts';
import { plannedMove } from '../../../core/failover/requests/planned-move.ts';
import { precondition } from '../../../core/failover/assess/check-result.ts';
import { fenceResult } from '../../../core/fleet/fence-test.ts';
import { approvalRecord } from '../../../core/safety/approval.ts';
import { evidenceKinds } from '../../../core/safety/evidence.ts';
import { executionName, nodeId, validatorId } from '../../../core/safety/ids.ts';
import { nodeReport } from '../../../core/safety/report.ts';
import { levels } from '../../../core/view/findings.ts';
import { allVerdictStates } from '../../../core/watch/verdict.ts';
import { healthStates } from '../../operations/checks/finding.ts';
import { stageNames, stepNames } from '../doctor/stage.ts';
import { drainStatusJson } from '../../operations/drain/json.ts';
import { healthSummaryJson } from '../../operations/duty-health-json.ts';
import { text, ms, count, validator, lease } from '../../io/json-fields.ts';

/** The JSON output of the commands that inspect validators and executions. */

const health = z.enum([...allVerdictStates, 'unknown']);
const remarks = z.array(
  z.object({ level: z.enum(levels), text, command: text.nullable(), runbook: text }),
);

export const statusJson = z.object({
  /** Why the whole fleet is frozen; null if it is not. */
  frozen: text.nullable(),
  /** Set if the stack lets one person approve their own requests. */
  singleOperator: z.literal(true).optional(),
  validators: z.array(
    z.object({
      validator,
      lease: lease
        .extend({ candidate: nodeId, evidence: z.enum(evidenceKinds).nullable() })
        .nullable(),
      /** The pause in effect. */
      paused: pauseRecord.nullable(),
      /** The next planned move. */
      planned: plannedMove.nullable(),
      /** Set if this node has a higher priority than the holder. */
      awayFrom: z.object({ id: nodeId, name: text }).optional(),
      mode: policy.shape.mode,
      health,
      /** Null until Watch has read it. */
      duty: healthSummaryJson.nullable(),
      level: z.enum(levels),
      /** A message for operators. Programs should read `lease`. */
      signer: text,
      /** The running execution, or else the latest. */
      execution: text.nullable(),
      downSinceMs: ms.nullable(),
      /** Blocks or slots since the last signature. */
      missed: z.number().nullable(),
      remarks,
      /** The result of the latest fence test; null if it cannot be read. */
      fences: z.object({ ok: z.boolean(), sentence: text }).nullable(),
      nodes: z.array(
        z.object({
          name: text,
          id: nodeId,
          quarantined: z.boolean(),
          /** Set while its machine is excluded. */
          drain: z.enum(['draining', 'drained']).optional(),
          /** `report` is current only while this is `alive`. */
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
  /** For the whole fleet, if a machine is drained or a list of moves runs. Null if unreadable. */
  drains: z.array(drainStatusJson).nullable().optional(),
  /** The validators that are only monitored or prepared, if there are any. */
  monitored: z
    .array(
      z.object({
        validator,
        paused: pauseRecord.nullable(),
        health,
        level: z.enum(levels),
        remarks,
        duty: healthSummaryJson.nullable(),
        /** Set if it has nodes, but is not enrolled. */
        prepared: z
          .object({
            nodes: z.array(z.object({ name: text, id: nodeId })),
            fences: z.object({ ok: z.boolean(), sentence: text }).nullable(),
          })
          .optional(),
      }),
    )
    .optional(),
});

const finding = z.object({
  check: text,
  validator: validator.nullable(),
  node: text.nullable(),
  state: z.enum(healthStates),
  sentence: text,
  next: text.nullable(),
  /** With --self-test: a stable code for the cause, or null if the check passed. */
  reason: text.nullable().optional(),
  /** With --self-test: how long the check took. */
  durationMs: ms.optional(),
});
export const doctorJson = z.object({
  counts: z.record(z.enum(healthStates), count),
  findings: z.array(finding),
  /** Each validator's stage and next command. Absent with `--self-test`. */
  stages: z
    .array(
      z.object({
        validator,
        stage: z.enum(stageNames),
        step: z.enum(stepNames),
        next: text.nullable(),
      }),
    )
    .optional(),
});

export const explainExecutionJson = z.object({
  execution: executionName,
  status: text,
  error: text.nullable(),
  cause: text.nullable(),
  steps: z.array(z.object({ state: text, startedMs: ms, tookMs: ms, sentence: text })),
  /** One entry for each attempt at a step. `passes` counts its visits in `steps`. */
  attempts: z.array(
    z.object({
      state: text,
      startedMs: ms,
      tookMs: ms,
      sentence: text,
      passes: count,
      failed: z.boolean(),
    }),
  ),
  /** The downtime; null unless the validator was down and signs again. */
  downMs: ms.nullable(),
  /** The preconditions that Assess checked; null until it has returned. */
  gates: z.array(precondition).nullable(),
});
export const explainGatesJson = z.object({
  validator,
  verdict: z.enum(allVerdictStates),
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
export const explainPolicyJson = z.object({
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
  verdict: z.enum(allVerdictStates),
  failoversWithinADay: count,
  nodes: z.array(
    z.object({ name: text, id: nodeId, holder: z.boolean(), notReady: text.nullable() }),
  ),
  outcomes: z.array(outcome),
});

export const historyJson = z.object({
  validator,
  /** Newest first, whatever the outcome. `end` is RUNNING until an attempt ends. */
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
  /** This and `longestMs` count from the start of an execution to the new signature. */
  medianMs: ms.nullable(),
  longestMs: ms.nullable(),
  /** The time without a signature; null if no execution recorded any. */
  downtime: z.object({ count, medianMs: ms, longestMs: ms, totalMs: ms }).nullable(),
  within: count,
  /** 0 to 1. */
  share: z.number().nullable(),
});
const validatorReport = z.object({
  /** Null for the whole fleet. */
  validator: validator.nullable(),
  now: figures,
  before: figures,
  trend: z.enum(['faster', 'slower', 'same']).nullable(),
  movedDays: count.nullable(),
  drillOverdue: z.boolean(),
  forgotten: count,
});
export const reportJson = z.object({
  days: count,
  objectiveSeconds: z.number(),
  knownSinceMs: ms,
  unread: count,
  validators: z.array(validatorReport),
  fleet: validatorReport,
  runs: z.array(
    z.object({
      execution: executionName,
      kind: z.enum(['failover', 'by-hand', 'drill']),
      startedMs: ms,
      end: text,
      tookTerm: z.boolean(),
      toSignatureMs: ms.nullable(),
      askedMs: ms,
      downMs: ms.nullable(),
    }),
  ),
});

export const fenceTestJson = z.object({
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
