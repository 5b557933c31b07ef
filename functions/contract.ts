import * as z from 'zod';
import { operatorRequest, requestResponse } from '../core/failover/requests/request.ts';
import { decisionResponse, decisionRequest } from '../core/approvals/decision.ts';
import { executionName, validatorId } from '../core/safety/ids.ts';
import { toOneLine } from '../core/safety/text.ts';
import { selfTestRequest, selfTestResponse } from '../core/self-test/check.ts';
import { isValidShard, shardFields } from '../core/watch/shard.ts';

/**
 * The input and output of each function that a schedule, an event or a request invokes. The
 * workflow's tasks are in failover/contract.ts.
 */

export const sentence = z.string().overwrite(toOneLine).min(1).max(2_000);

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
