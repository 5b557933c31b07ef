import * as z from 'zod';
import {
  instant,
  moveRequest,
  hasValidWindow,
  invalidWindowIssue,
} from '../core/failover/requests/move-request.ts';
import { plan, namedNode } from '../core/failover/plan.ts';
import { precondition, maxPreconditions } from '../core/failover/assess/check-result.ts';
import { operatorRequest, requestResponse } from '../core/failover/requests/request.ts';
import { decisionResponse, decisionRequest } from '../core/approvals/decision.ts';
import { evidenceKinds } from '../core/safety/evidence.ts';
import { executionName, nodeId, term, validatorId } from '../core/safety/ids.ts';
import { toOneLine } from '../core/safety/text.ts';
import { watermark } from '../core/safety/watermark.ts';
import { selfTestRequest, selfTestResponse } from '../core/self-test/check.ts';
import { reportRef } from '../core/watch/holder-health.ts';
import { isValidShard, shardFields } from '../core/watch/shard.ts';

/**
 * The input and output of each task in statemachines/failover.asl.json. Both the state machine and
 * the handlers are checked against these schemas.
 */

const sentence = z.string().overwrite(toOneLine).min(1).max(2_000);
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
  /** `waitedMs` when the holder's client was last seen starting. */
  startingMs: z.number().optional(),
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
    /** Set after a failed fence or release, when nothing is known about the holder. */
    ifAlive: z.boolean().optional(),
  }),
  output: z.strictObject({ ...termFields, holder: nodeId, sentence }),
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
    next: z.string(),
    /** The downtime, if the validator was down and signs again. */
    downMs: z.number().optional(),
    /**
     * An earlier try, or another validator of the same lost machine, ended like this, so operators
     * are not paged again.
     */
    repeated: z.literal(true).optional(),
    /** Further attributes of the notice, if the workflow sends one. */
    attributes: z.record(z.string(), z.string()).optional(),
    /** Set if the notice belongs to the page about a lost machine. */
    incident: z
      .strictObject({ page: z.string(), subject: z.string().max(100), intro: sentence })
      .optional(),
  }),
};

/**
 * `by` is the caller that API Gateway identified from the signature, never a value from the
 * request.
 */
export const answer = {
  input: z.strictObject({
    by: z
      .string()
      .regex(/^arn:[^\s]+$/)
      .max(2_048),
    request: decisionRequest,
  }),
  output: decisionResponse.extend({ sentence }),
};

export const takeRequest = {
  input: answer.input.extend({ request: operatorRequest }),
  output: requestResponse.extend({ sentence }),
};

/** The raw bytes: the signature covers them, and is verified before they are parsed. */
export const slack = {
  input: z.strictObject({
    timestamp: z.string().max(20),
    signature: z.string().max(100),
    body: z.instanceof(Uint8Array),
  }),
  /** `reply` tells Slack what to do with a submitted dialog. A button click has none. */
  output: z.strictObject({
    sentence,
    reply: z.looseObject({ response_action: z.enum(['errors', 'update', 'clear']) }).optional(),
  }),
};

/** A notification delivered by SNS. A CloudWatch alarm has no message attributes. */
const noticeEvent = z.looseObject({
  Records: z
    .array(
      z.looseObject({
        Sns: z.looseObject({
          MessageId: z.string().min(1).max(100),
          Subject: z.string().max(1_000).nullish(),
          Message: z.string().max(262_144),
          Timestamp: z.string().max(40).optional(),
          MessageAttributes: z.record(z.string(), z.looseObject({ Value: z.string() })).default({}),
        }),
      }),
    )
    .min(1)
    .max(10),
});
/** The EventBridge event for a finished execution. */
const endedEvent = z.looseObject({
  source: z.literal('aws.states'),
  'detail-type': z.literal('Step Functions Execution Status Change'),
  detail: z.looseObject({
    name: executionName,
    status: z.enum(['SUCCEEDED', 'FAILED', 'TIMED_OUT', 'ABORTED']),
    stopDate: z.number().nullish(),
    input: z.string().nullish(),
  }),
});
export const announce = {
  /** The last variant is the scheduled event. */
  input: z.union([noticeEvent, endedEvent, z.strictObject({ refresh: z.literal(true) })]),
  output: z.strictObject({
    posted: z.number().int().min(0),
    edited: z.number().int().min(0),
    sentence,
  }),
};
export type NoticeEvent = z.output<typeof noticeEvent>;
export type EndedEvent = z.output<typeof endedEvent>;

/**
 * The scheduled event. `vantage` names this watcher's location, and `shard` is its index among the
 * `shards` watchers, from 0.
 */
export const watch = {
  input: z
    .looseObject({
      vantage: z.string().max(40).optional(),
      ...shardFields,
      /**
       * Comma-separated validators. This watcher probes only these, in addition to the regular
       * watchers.
       */
      canaries: z.string().max(1_000).optional(),
    })
    .refine(isValidShard, 'expected shard below shards'),
  output: z.strictObject({
    rounds: z.number().int().min(0),
    started: z.array(executionName),
    sentence,
  }),
};

/** The scheduled event. `vantage` names the watcher whose verdicts are reported. */
export const survey = {
  input: z
    .looseObject({
      vantage: z.string().max(40).optional(),
      shard: z.number().int().min(0).optional(),
      shards: z.number().int().min(1).max(16).optional(),
    })
    .refine(({ shard = 0, shards = 1 }) => shard < shards, 'shard must be below shards'),
  output: z.strictObject({ validators: z.number().int().min(0), sentence }),
};

const fleetPage = {
  find: z.string().max(80),
  show: z.enum(['all', 'attention', 'stuck', 'waiting']),
  sort: z.enum(['attention', 'name', 'last']),
};
/** Values entered in the page's form. Invalid values are ignored. */
const formValues = z.looseObject({
  find: fleetPage.find.optional().catch(undefined),
  show: fleetPage.show.optional().catch(undefined),
  sort: fleetPage.sort.optional().catch(undefined),
});

/**
 * The event of a CloudWatch custom widget: its parameters and its context. AWS may add fields to
 * the context.
 */
export const console = {
  input: z.strictObject({
    /** Requests the parameter documentation instead of a page. */
    describe: z.boolean().prefault(false),
    page: z.enum(['fleet', 'validator', 'failover']).prefault('fleet'),
    validator: validatorId.optional(),
    execution: executionName.optional(),
    find: fleetPage.find.prefault(''),
    show: fleetPage.show.prefault('all'),
    sort: fleetPage.sort.prefault('attention'),
    widgetContext: z
      .looseObject({
        theme: z.enum(['light', 'dark']).catch('light'),
        forms: z.looseObject({ all: formValues.optional() }).optional(),
      })
      .optional(),
  }),
  output: z.strictObject({
    shown: z.union([z.string().max(2_000_000), z.strictObject({ markdown: z.string() })]),
    sentence,
  }),
};

/** The scheduled event. `execution` is the drill that was started, or null. */
export const drill = {
  input: z.looseObject({}),
  output: z.strictObject({ execution: executionName.nullable(), sentence }),
};

/** The EventBridge event for a CloudWatch alarm state change. AWS may add fields. */
export const startOnAlarm = {
  input: z.looseObject({
    id: z.string().min(1).max(100),
    source: z.literal('aws.cloudwatch'),
    'detail-type': z.literal('CloudWatch Alarm State Change'),
    detail: z.looseObject({
      alarmName: z.string().min(1).max(255),
      state: z.looseObject({
        value: z.enum(['ALARM', 'OK', 'INSUFFICIENT_DATA']),
        reason: z.string().max(10_000).optional(),
      }),
    }),
  }),
  /** `execution` is null if the event started none. */
  output: z.strictObject({ execution: executionName.nullable(), sentence }),
};

export const relayEvent = z.looseObject({
  Records: z
    .array(
      z.looseObject({
        EventSource: z.literal('aws:sns'),
        Sns: z.looseObject({
          MessageId: z.string().regex(/^[\w-]{1,90}$/),
          TopicArn: z.string().startsWith('arn:').max(400),
          Subject: z.string().max(400).nullish(),
          Message: z.string().max(300_000),
          Timestamp: z.iso.datetime({ offset: true }),
          MessageAttributes: z
            .record(z.string(), z.looseObject({ Type: z.string(), Value: z.string() }))
            .optional(),
        }),
      }),
    )
    .min(1)
    .max(10),
});
/** The SNS event. AWS may add fields. */
export const relay = {
  /** The second variant is the scheduled event. */
  input: z.union([relayEvent, z.strictObject({ heartbeat: z.literal(true) })]),
  output: z.strictObject({ sentence }),
};

/** The scheduled event. */
export const alertTest = { input: z.looseObject({}), output: z.strictObject({ sentence }) };

export const prune = { input: z.looseObject({}), output: z.strictObject({ sentence }) };

/** Either the scheduled event, which has no fields, or an operator's request. */
export const fenceTest = {
  input: z.looseObject({
    validator: validatorId.optional(),
    /** A node's name or id. */
    node: z.string().min(1).max(40).optional(),
    by: z.string().min(1).max(2_048).optional(),
    /** Confirm that node's switch with a real cut first. */
    cutPower: z.boolean().optional(),
  }),
  output: z.strictObject({
    validators: z.number().int().min(0),
    failed: z.number().int().min(0),
    sentence,
  }),
};

export const selfTest = { input: selfTestRequest, output: selfTestResponse };
