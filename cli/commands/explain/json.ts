import { z } from 'zod';
import { policy } from '../../../core/config/config.ts';
import { pauseRecord } from '../../../core/failover/limits/pause.ts';
import { precondition } from '../../../core/failover/assess/check-result.ts';
import { executionName, nodeId } from '../../../core/safety/ids.ts';
import { allVerdictStates } from '../../../core/watch/verdict.ts';
import { text, ms, count, validator, lease } from '../../io/json-fields.ts';
import { outlooks } from '../../../core/failover/readiness/proof-outlook.ts';
import { evidenceKinds } from '../../../core/safety/evidence.ts';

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
  /** Whether a failover that an operator requested now would succeed. */
  failover: z
    .object({
      answer: z.enum(['yes', 'no', 'unknown']),
      to: nodeId.nullable(),
      proofs: z.array(
        z.object({ kind: z.enum(evidenceKinds), outlook: z.enum(outlooks), sentence: text }),
      ),
      code: text.nullable(),
      message: text,
      next: text.nullable(),
    })
    .optional(),
});

export const explainJson = z.union([explainExecutionJson, explainPolicyJson, explainGatesJson]);
