import * as z from 'zod';
import {
  instant,
  moveRequest,
  hasValidWindow,
  invalidWindowIssue,
} from '../../core/failover/requests/move-request.ts';
import { plan, namedNode } from '../../core/failover/plan.ts';
import { precondition, maxPreconditions } from '../../core/failover/assess/check-result.ts';
import { evidenceKinds } from '../../core/safety/evidence.ts';
import { executionName, nodeId, term, validatorId } from '../../core/safety/ids.ts';
import { toOneLine } from '../../core/safety/text.ts';
import { watermark } from '../../core/safety/watermark.ts';
import { reportRef } from '../../core/guard/report-ref.ts';
import { sentence } from '../contract.ts';

/**
 * The input and output of each task in statemachines/failover.asl.json. Both the state machine and
 * the handlers are checked against these schemas.
 */

const planHash = z.string().regex(/^[a-f0-9]{64}$/);
const token = z.string().min(1).max(2_048);
/** The fields that every task after TakeTerm receives. */
const termFields = { validator: validatorId, term, claim: executionName };
const pass = z.number().int().min(1).max(10_000);
const waitedMs = z.number().min(0).max(86_400_000);

const startRequest = moveRequest.extend({
  /** Set by Watch if it still waits for the holder's guard to replace this report. */
  suspect: reportRef.optional(),
  /** Set by Watch to the holder, if its guard reports an interruption. */
  interrupted: nodeId.optional(),
});

/** Input of the execution. */
export const executionInput = startRequest.refine(hasValidWindow, invalidWindowIssue);

const preconditions = z.array(precondition).max(maxPreconditions);

/** Set if a fence command may have stopped the holder's guard, and the move needs it back. */
const restart = z.strictObject({ term, claim: executionName, node: nodeId }).optional();

export const assess = {
  input: startRequest
    .extend({
      execution: executionName,
      onward: z
        .strictObject({ term, first: nodeId, tried: z.array(nodeId).min(1).max(20) })
        .optional(),
    })
    .refine(hasValidWindow, invalidWindowIssue),
  output: z.discriminatedUnion('decision', [
    z.strictObject({
      decision: z.literal('proceed'),
      plan,
      planHash,
      approvalRequired: z.boolean(),
      approvalSeconds: z.number().int().min(1),
      quarantineSeconds: z.number().int().min(0),
      /** The names of the nodes in the plan. Earlier releases omit it. */
      nodes: z.array(namedNode).optional(),
      restart,
      sentence,
      gates: preconditions,
    }),
    z.strictObject({
      decision: z.literal('refused'),
      code: z.string(),
      sentence,
      next: z.string(),
      /** Set if the holder signs in a term that its execution left RELEASED. */
      settle: z
        .strictObject({
          term,
          claim: executionName,
          holder: nodeId,
          oldHolder: nodeId.nullable(),
          quarantineSeconds: z.number().int().min(0),
        })
        .optional(),
      restart,
      gates: preconditions,
    }),
  ]),
};

/** A `waitForTaskToken` task: `answer` is the result that SendTaskSuccess delivers. */
export const requestApproval = {
  input: z.discriminatedUnion('purpose', [
    z.strictObject({
      purpose: z.literal('approval'),
      plan,
      planHash,
      seconds: z.number().int().min(1),
      token,
    }),
    z.strictObject({
      purpose: z.literal('attestation'),
      plan,
      planHash,
      term,
      node: nodeId,
      seconds: z.number().int().min(1),
      token,
    }),
    // Approves only a power cut that also stops these validators. No task waits for the answer.
    z.strictObject({
      purpose: z.literal('power'),
      plan,
      planHash,
      term,
      node: nodeId,
      neighbours: z.array(validatorId).min(1),
    }),
  ]),
  output: z.strictObject({ approvalId: z.string(), sentence }),
  answer: z.strictObject({
    answer: z.enum(['approved', 'denied']),
    approvalId: z.string().regex(/^[a-f0-9]{32}$/),
    by: z.array(z.string()),
    sentence,
  }),
};

/** A dry run of the release that the plan needs. The function ReleaseKey serves it. */
export const checkRelease = {
  input: z.strictObject({
    check: plan,
    /** TakeTerm has woken the guards, and takes the term straight after this check. */
    isFinal: z.literal(true).optional(),
  }),
  output: z.strictObject({
    /** The term is still a wait away, so check again after it. Earlier releases omit it. */
    repeat: z.literal(true).optional(),
    sentence,
  }),
};

/**
 * `later` means that a switchover waits for a time without duties. `waitedMs` is the sum of those
 * waits.
 */
export const takeTerm = {
  input: z.strictObject({
    plan,
    planHash,
    approvalId: z.string().nullable(),
    /**
     * The total wait so far, and the end of the planned move's window. If absent, the task never
     * waits.
     */
    quiet: z.strictObject({ waitedMs, notAfter: instant.nullable() }).optional(),
    /**
     * For a switchover. Null: only wake the guards. A list: the result of that. If it is absent, as
     * in earlier definitions, one call does everything.
     */
    silent: z.array(z.string()).nullable().optional(),
    /** The error of the state CheckRelease, if it failed. */
    releaseFailure: z.strictObject({ error: z.string(), cause: z.string() }).optional(),
  }),
  output: z.discriminatedUnion('state', [
    z.strictObject({
      state: z.literal('taken'),
      ...termFields,
      holder: nodeId,
      candidate: nodeId,
      /** Set if the stack let the requester approve. `baton verify-bundle` reads it. */
      selfApproved: z.literal(true).optional(),
      sentence,
    }),
    z.strictObject({ state: z.literal('woken'), silent: z.array(z.string()), sentence }),
    z.strictObject({
      state: z.literal('later'),
      seconds: z.number().int().min(1).max(3_600),
      waitedMs,
      sentence,
    }),
  ]),
};

/**
 * One pass takes a few seconds. `waitedMs` sums only the time that each pass measured on its own
 * machine after TakeTerm was acknowledged. It is therefore a lower bound on the elapsed time, and
 * never compares the clocks of two machines.
 */
export const fence = {
  input: z.strictObject({
    ...termFields,
    holder: nodeId,
    /** Earlier definitions omit it. */
    plan: plan.optional(),
    planHash,
    pass,
    waitedMs,
    /** Set after an attestation: the approval record that contains the proof. */
    approvalId: z.string().nullable(),
  }),
  output: z.discriminatedUnion('state', [
    z.strictObject({
      state: z.literal('fenced'),
      kind: z.enum(evidenceKinds),
      pass,
      waitedMs,
      sentence,
    }),
    z.strictObject({
      state: z.literal('pending'),
      /** If set, request approval for a power cut that also stops these validators. */
      neighbours: z.array(validatorId).optional(),
      pass,
      waitedMs,
      sentence,
    }),
    z.strictObject({
      state: z.literal('exhausted'),
      attestable: z.boolean(),
      attestSeconds: z.number().int().min(1),
      holderAlive: z.boolean(),
      pass,
      waitedMs,
      sentence,
    }),
  ]),
};

export const releaseKey = {
  input: z.strictObject({ ...termFields, candidate: nodeId }),
  output: z.strictObject({ holder: nodeId, watermark: watermark.nullable(), sentence }),
};

export const rehearse = {
  input: z.strictObject({ rehearse: z.literal(true) }),
  output: z.strictObject({ sentence }),
};

/** The function ReleaseKey serves two states and a schedule. */
export const releaseKeyFunction = {
  input: z.union([releaseKey.input, checkRelease.input, rehearse.input]),
  output: z.union([releaseKey.output, checkRelease.output, rehearse.output]),
};

const height = z.number().int().min(0).nullable();

/** What one pass of Verify leaves for the next. */
export const verifyMemory = z.object({
  /** The chain's head at the first pass: only signatures above it count. */
  height,
  /** From Reinstate: the new term changes nothing, so signatures of the holder's old one count too. */
  acceptsOldTerm: z.literal(true).optional(),
  /** `waitedMs` when the holder's client was last seen starting. */
  startingMs: z.number().optional(),
  /** `waitedMs` at the first of the consecutive passes that have found the holder failed. */
  failedMs: z.number().optional(),
  /** On a chain that only counts work: `waitedMs` at the last search, and each vantage's counters. */
  searchedMs: z.number().optional(),
  counts: z.record(z.string(), z.record(z.string(), z.number())).optional(),
});
/** The workflow only passes it on. It is a plain height while there is nothing else to remember. */
const baseline = z.union([height, verifyMemory]);

export const verify = {
  input: z.strictObject({
    ...termFields,
    holder: nodeId,
    pass,
    waitedMs,
    baseline,
  }),
  output: z.strictObject({
    state: z.enum(['signing', 'pending', 'exhausted']),
    pass,
    waitedMs,
    baseline,
    /**
     * The operator's command if the starting watermark keeps the holder silent, else null. Earlier
     * releases omit it.
     */
    next: z.string().nullable().optional(),
    /** With `signing`: the holder's guard is ready, and the chain has no duty for the validator. */
    isIdle: z.literal(true).optional(),
    /** Set if the holder is known to have failed, so that the deadline is not worth waiting for. */
    failure: sentence.optional(),
    sentence,
  }),
};

export const settle = { input: z.strictObject(termFields), output: z.strictObject({ sentence }) };

/**
 * `quarantined` means that the old node is unreachable or did not prove a clean state. It stays
 * fenced, which is safe.
 */
export const rejoin = {
  input: z.strictObject({
    ...termFields,
    node: nodeId,
    /** Set if `node` is the holder of an unfinished term: the execution that wants its guard back. */
    restartFor: executionName.optional(),
  }),
  output: z.strictObject({ state: z.enum(['rejoined', 'quarantined']), sentence }),
};

/** The scheduled event. */
export const rejoinSweep = {
  input: z.strictObject({ sweep: z.literal(true) }),
  output: z.strictObject({ sentence }),
};

/** The function Rejoin serves the workflow and a schedule. */
export const rejoinFunction = {
  input: z.union([rejoin.input, rejoinSweep.input]),
  output: z.union([rejoin.output, rejoinSweep.output]),
};

export const reinstate = {
  /**
   * Includes the plan and its approval, because a plan that lowers the watermark is applied in this
   * task.
   */
  input: z.strictObject({
    ...termFields,
    holder: nodeId,
    plan: plan.optional(),
    approvalId: z.string().nullable().optional(),
    /**
     * True after a failed fence or release, when nothing is known about the holder. Earlier
     * definitions, which do not know the state `stopping`, never send false.
     */
    ifAlive: z.boolean().optional(),
    /** Sent only after `stopping`, because the functions of earlier releases refuse it. */
    waitedMs: waitedMs.optional(),
  }),
  output: z.strictObject({
    ...termFields,
    holder: nodeId,
    /** Set if the holder has not relinquished yet, and the task must be repeated. */
    state: z.literal('stopping').optional(),
    /** What Verify begins with. */
    baseline: verifyMemory.optional(),
    waitedMs: waitedMs.optional(),
    sentence,
  }),
};

/** The last task of every execution. */
export const conclude = {
  input: z.strictObject({
    validator: validatorId,
    execution: executionName,
    cause: moveRequest.shape.cause,
    /** The state in which the execution ends. */
    end: z.string().min(1).max(40),
    /**
     * The code with which Assess refused, or `Unfenceable` if a holder that does not sign got its
     * term back for lack of a proof, else null. Earlier definitions omit it.
     */
    refusal: z.string().max(80).nullable().optional(),
    what: z.string().overwrite(toOneLine),
    /** The error that a state caught, as Step Functions reported it. */
    thrown: z.strictObject({ state: z.string(), error: z.string(), cause: z.string() }).nullable(),
    /** The command to run next, unless the validator needs something else first. */
    next: z.string(),
    answeredBy: z.array(z.string()),
  }),
  output: z.strictObject({
    sentence,
    who: z.string(),
    /** Names the harm that is left, if any. */
    title: z.string().optional(),
    /** The repair, which comes before `next`. */
    action: z.string().optional(),
    next: z.string(),
    /** The downtime, if the validator was down and signs again. */
    downMs: z.number().optional(),
    /** The workflow need not publish this ending: the sender has it, or it needs no page. */
    repeated: z.literal(true).optional(),
  }),
};
