import { z } from 'zod';
import { errorCodes, errorReasons } from '../../core/errors.ts';
import { executionName, nodeId } from '../../core/safety/ids.ts';
import { watermark } from '../../core/safety/watermark.ts';
import { adoptJson } from '../commands/adopt-table/json.ts';
import { alertsJson } from '../commands/breaker/json.ts';
import { bundleJson, verifyBundleJson } from '../commands/bundle/json.ts';
import { cancelListJson, moveListJson, undoDrainJson } from '../operations/drain/json.ts';
import { text, ms, count, validator } from '../io/json-fields.ts';
import { gateJson } from '../operations/gate/json.ts';
import {
  doctorJson,
  explainExecutionJson,
  explainGatesJson,
  explainPolicyJson,
  fenceTestJson,
  historyJson,
  reportJson,
  statusJson,
} from '../commands/status/json.ts';
import { decisionJson, localDrillJson, moveJson, realDrillJson } from '../operations/move/json.ts';
import { recoverJson } from '../operations/recover/json.ts';
import { applyJson, costJson, initJson, planJson } from '../operations/apply/json.ts';
import { upkeepJson } from '../commands/node/json.ts';
import { watchJson } from '../commands/watch/json.ts';

const pausedJson = z.object({
  validator,
  paused: z.literal(true),
  by: text,
  reason: text,
  untilMs: ms.nullable(),
});
const resumedJson = z.object({ validator, paused: z.literal(false) });

/**
 * What `--json` prints, by command; `error` is what any command prints when it fails. Published as
 * docs/cli.schema.json, so fields may be added but never renamed. Commands import only the types,
 * which keeps these schemas out of their start-up.
 */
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
      reason: z.enum(errorReasons).optional(),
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
  init: initJson,
  plan: planJson,
  apply: applyJson,
  /** With --watch: one object per change, and finally the number of polls. */
  status: z.union([statusJson, z.object({ looks: count })]),
  watch: watchJson,
  doctor: doctorJson,
  failover: moveJson,
  /** The second form is for --preferred. */
  switchover: z.union([moveJson, moveListJson]),
  /** The second form is for --undo. */
  drain: z.union([moveListJson, undoDrainJson]),
  'lower-floor': moveJson,
  recover: recoverJson,
  /** The second form is for a drain or a return. */
  cancel: z.union([
    z.object({ validator, execution: executionName, cancelled: z.boolean(), by: text }),
    cancelListJson,
  ]),
  cost: costJson,
  'export-state': z.object({ validator, format: text, watermark, state: z.unknown() }),
  readmit: z.object({ validator, node: nodeId, readmitted: z.boolean() }),
  approve: decisionJson,
  deny: decisionJson,
  attest: decisionJson,
  explain: z.union([explainExecutionJson, explainPolicyJson, explainGatesJson]),
  history: historyJson,
  report: reportJson,
  bundle: bundleJson,
  'verify-bundle': verifyBundleJson,
  /** The second form is for several validators, a label or --all. */
  pause: z.union([
    pausedJson,
    z.object({ validators: z.array(pausedJson.extend({ kept: z.boolean() })) }),
  ]),
  resume: z.union([
    resumedJson,
    z.object({ validators: z.array(resumedJson.extend({ wasPaused: z.boolean() })) }),
  ]),
  ...alertsJson,
  ...upkeepJson,
  'fence-test': fenceTestJson,
  gate: gateJson,
  completion: z.object({ shell: z.enum(['bash', 'zsh', 'fish']), script: text }),
  drill: z.union([localDrillJson, realDrillJson]),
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
