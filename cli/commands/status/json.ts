import { z } from 'zod';
import { policy } from '../../../core/config/config.ts';
import { pauseRecord } from '../../../core/failover/limits/pause.ts';
import { plannedMove } from '../../../core/failover/requests/planned-move.ts';
import { levels } from '../../../core/problems/kinds.ts';
import { obstacleCodes } from '../../../core/problems/obstacles/kinds.ts';
import { approvalRecord } from '../../../core/safety/approval.ts';
import { evidenceKinds } from '../../../core/safety/evidence.ts';
import { nodeId, batchId } from '../../../core/safety/ids.ts';
import { downKind, nodeReport } from '../../../core/safety/report.ts';
import { healthSummaryJson } from '../../operations/duty-health-json.ts';
import { text, ms, validator, lease, health, count } from '../../io/json-fields.ts';
import { drainStates } from '../../../core/drain/progress.ts';
import { kind, machines, obstacles } from '../../operations/drain/json.ts';

const remarks = z.array(
  z.object({ level: z.enum(levels), text, command: text.nullable(), runbook: text }),
);

/** An entry of `drains` in `baton status`. */
const drainStatusJson = z.object({
  id: batchId,
  kind,
  machines,
  state: z.enum([...drainStates, 'unknown']),
  safeToReboot: z.boolean(),
  by: text,
  reason: text,
  atMs: ms,
  /** Null once the list has ended. */
  progress: z.object({ moved: count, total: count, wave: count, waves: count }).nullable(),
  obstacles,
});

export const fleetJson = z.object({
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
      /** The open notices that it cannot fail over, or might not (`blocks` is false). */
      obstacles: z
        .array(
          z.object({
            code: z.enum(obstacleCodes),
            node: text.nullable(),
            blocks: z.boolean(),
            text,
            command: text,
            sinceMs: ms,
          }),
        )
        .optional(),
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
          report: nodeReport.extend({ downKind: downKind.optional() }).nullable(),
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

/** With --watch: one object per change, and finally the number of polls. */
export const statusJson = z.union([fleetJson, z.object({ looks: count })]);
