import * as z from 'zod';
import type { NodeConfig, ValidatorConfig } from '../config/config.ts';
import { describeUnconfirmed, getPowerConfig, isProviderPower } from '../config/power.ts';
import { powerErrorCodes } from '../failover/fencing/power-errors.ts';
import type { StopLoss } from '../failover/fencing/stop-loss.ts';
import { evidenceKinds, type EvidenceKind } from '../safety/evidence.ts';
import { nodeId, validatorId, type NodeId, type ValidatorId } from '../safety/ids.ts';
import { acceptsEvidence } from '../safety/proofs.ts';
import { toOneLine } from '../safety/text.ts';
import { pluralize } from '../format.ts';
import { fenceTestOverdueHours } from './alarms.ts';

/**
 * Evaluates whether each fence that acts on a machine could still produce its proof. Nothing is
 * stopped to find out. The FenceTest function collects the results, and this file interprets them.
 *
 * Fences that depend on a guard are checked every minute instead (GuardSilent, GuardUnarmed).
 * Attestation cannot be tested.
 */

/** Whether the power could be cut and its state read. The test does not cut it. */
export interface PowerTest {
  readonly works: boolean;
  /** A stable code, which is `works` on success. */
  readonly code: PowerTestCode;
  /** A one-line description, without secrets. */
  readonly how: string;
  /** A risk that does not keep the switch from working. */
  readonly warning?: string;
  /** Only from EC2. */
  readonly loss?: StopLoss;
}

export const powerTestCodes = ['works', ...powerErrorCodes] as const;
export type PowerTestCode = (typeof powerTestCodes)[number];

export const fenceTestCodes = [
  /** SSM did not accept the command, or the command did not finish in time. */
  'CommandNotRun',
  /**
   * The document ran but did not print the expected output. Either it or the node's facts about the
   * validator were changed.
   */
  'CommandUnusable',
  /** The unit that a fence would stop does not exist. */
  'UnitMissing',
  ...powerTestCodes,
  /** A provider's switch responds, but no real cut has confirmed it. */
  'PowerUnconfirmed',
] as const;
export type FenceTestCode = (typeof fenceTestCodes)[number];

export const fenceResult = z.strictObject({
  node: nodeId,
  kind: z.enum(evidenceKinds),
  code: z.enum(fenceTestCodes),
  /** A one-line description. */
  how: z.string().overwrite(toOneLine).min(1).max(600),
  /** A risk that does not fail the test. */
  warning: z.string().overwrite(toOneLine).min(1).max(600).optional(),
  /** The tester's wall clock, for display and for the age of the result. */
  atMs: z.number().int().min(0),
  /** When the fence last passed. Absent if it never has. */
  workedAtMs: z.number().int().min(0).optional(),
});
export type FenceResult = z.output<typeof fenceResult>;

export const fenceTestRecord = z.strictObject({
  validator: validatorId,
  id: z.string().regex(/^[a-f0-9]{16}$/),
  /** The requester: the schedule or an operator. */
  by: z.string().overwrite(toOneLine).min(1).max(2_048),
  atMs: z.number().int().min(0),
  results: z.array(fenceResult).max(100),
});
export type FenceTestRecord = z.output<typeof fenceTestRecord>;

export interface RequiredFence {
  readonly node: NodeId;
  readonly kind: EvidenceKind;
}

const testableKinds: readonly EvidenceKind[] = ['stopped', 'powered-off'];

/** Each fence that a failover of this validator could use on one of its machines. */
export const listRequiredFences = ({
  nodes,
  policy,
}: Pick<ValidatorConfig, 'nodes' | 'policy'>): RequiredFence[] =>
  nodes.flatMap((node) =>
    testableKinds
      .filter((kind) => acceptsEvidence(policy, kind))
      .filter((kind) => kind !== 'powered-off' || getPowerConfig(node) !== null)
      .map((kind) => ({ node: node.id, kind })),
  );

export const needsNoFence =
  'An active-active validator needs no fence: its arbiter decides each signature.';

export interface FenceVerdict {
  readonly code: FenceTestCode;
  readonly how: string;
  readonly warning?: string;
}

/** The line that the SSM document `inspect` prints. A later version may add fields. */
const inspectOutput = z.looseObject({
  baton: z.literal('inspect'),
  validator: z.string(),
  nonce: z.string(),
  unitLoad: z.string().overwrite(toOneLine),
  /** What would keep a fence from proving a stop. */
  obstacle: z.string().min(1).max(300).nullish(),
  /** The kernel's id of this boot. Documents of earlier releases print none. */
  bootId: z.string().max(100).optional(),
  ok: z.literal(true),
});

export const findBootId = (output: unknown, nonce: string): string | null => {
  const { data } = inspectOutput.safeParse(output);
  return data?.nonce === nonce && data.bootId ? data.bootId : null;
};

export const checkInspectOutput = (options: {
  readonly validator: ValidatorId;
  readonly nonce: string;
  readonly output: unknown;
}): FenceVerdict => {
  const parsed = inspectOutput.safeParse(options.output);
  if (!parsed.success) {
    return { code: 'CommandUnusable', how: 'The inspect document ran but printed no result.' };
  }
  if (parsed.data.validator !== options.validator || parsed.data.nonce !== options.nonce) {
    return {
      code: 'CommandUnusable',
      how: 'The inspect document returned the result of a different request.',
    };
  }
  if (parsed.data.unitLoad !== 'loaded' && parsed.data.unitLoad !== 'masked') {
    return { code: 'UnitMissing', how: 'The configured systemd unit does not exist on the node.' };
  }
  if (parsed.data.obstacle) {
    return {
      code: 'CommandUnusable',
      how: `A stop could not be proven there: ${parsed.data.obstacle}.`,
    };
  }
  return {
    code: 'works',
    how: 'The SSM agent ran the inspect document, and the systemd unit exists.',
  };
};

/**
 * Builds the record to store. A fence that was not tested this time keeps its previous result, as
 * long as it is still required.
 */
export const buildFenceTestRecord = (options: {
  readonly validator: ValidatorId;
  readonly id: string;
  readonly by: string;
  readonly atMs: number;
  readonly required: readonly RequiredFence[];
  readonly tested: readonly (RequiredFence & FenceVerdict)[];
  readonly before: FenceTestRecord | undefined;
}): FenceTestRecord => {
  const isSameFence = (fence: RequiredFence) => (other: RequiredFence) =>
    fence.node === other.node && fence.kind === other.kind;
  const results = options.required.flatMap((fence): FenceResult[] => {
    const before = options.before?.results.find(isSameFence(fence));
    const current = options.tested.find(isSameFence(fence));
    if (!current) return before ? [before] : [];
    const workedAtMs = current.code === 'works' ? options.atMs : before?.workedAtMs;
    return [
      {
        node: fence.node,
        kind: fence.kind,
        code: current.code,
        how: current.how.slice(0, 600),
        ...(current.warning === undefined ? {} : { warning: current.warning }),
        atMs: options.atMs,
        ...(workedAtMs === undefined ? {} : { workedAtMs }),
      },
    ];
  });
  return {
    validator: options.validator,
    id: options.id,
    by: options.by.slice(0, 2_048),
    atMs: options.atMs,
    results,
  };
};

const hourMs = 3_600_000;
/** Represents "never" in a metric, which needs a number. */
export const neverHours = 9_999;

/**
 * The hours since the last success of the fence that has gone longest without one. A test that
 * failed or only started does not reset this.
 */
export const untestedHours = (
  required: readonly RequiredFence[],
  record: FenceTestRecord | undefined,
  nowMs: number,
): number =>
  required.reduce((maxHours, fence) => {
    const workedAtMs = record?.results.find(
      ({ node, kind }) => node === fence.node && kind === fence.kind,
    )?.workedAtMs;
    const hours =
      workedAtMs === undefined
        ? neverHours
        : Math.max(0, Math.floor((nowMs - workedAtMs) / hourMs));
    return Math.max(maxHours, Math.min(neverHours, hours));
  }, 0);

/** The required fences whose last test failed. */
export const listFailedFences = (
  required: readonly RequiredFence[],
  record: FenceTestRecord | undefined,
): readonly FenceResult[] =>
  (record?.results ?? []).filter(
    ({ node, kind, code }) =>
      code !== 'works' && required.some((fence) => fence.node === node && fence.kind === kind),
  );

export interface FenceState {
  readonly config: Pick<ValidatorConfig, 'nodes' | 'policy'>;
  readonly record: FenceTestRecord | undefined;
  /** No test is overdue for longer than the validator has been enrolled. */
  readonly enrolledMs?: number | undefined;
}

const getAgeHours = ({ config, record, enrolledMs }: FenceState, nowMs: number): number =>
  Math.min(
    untestedHours(listRequiredFences(config), record, nowMs),
    enrolledMs === undefined ? neverHours : Math.floor((nowMs - enrolledMs) / hourMs),
  );

/**
 * For the whole fleet: how many fences failed their last test, and the longest time since a fence
 * last passed.
 */
export const fenceTotals = (
  all: readonly FenceState[],
  nowMs: number,
): { readonly failed: number; readonly ageHours: number } => ({
  failed: all.reduce(
    (sum, { config, record }) => sum + listFailedFences(listRequiredFences(config), record).length,
    0,
  ),
  ageHours: all.reduce((maxHours, state) => Math.max(maxHours, getAgeHours(state, nowMs)), 0),
});

interface DescribedFences extends FenceState {
  readonly config: Pick<ValidatorConfig, 'id' | 'nodes' | 'policy'>;
  /** If absent, the last test decides. */
  readonly confirmedSwitches?: readonly NodeId[];
}

const findUnconfirmed = ({
  config,
  record,
  confirmedSwitches,
}: DescribedFences): NodeConfig | undefined =>
  config.nodes
    .filter(
      (node) =>
        acceptsEvidence(config.policy, 'powered-off') && isProviderPower(getPowerConfig(node)),
    )
    .find(({ id }) =>
      confirmedSwitches
        ? !confirmedSwitches.includes(id)
        : record?.results.some(({ node, code }) => node === id && code === 'PowerUnconfirmed'),
    );

/** Summarizes one validator's fences for operators. */
export const describeFences = (
  state: DescribedFences,
  nowMs: number,
): { readonly ok: boolean; readonly sentence: string } => {
  const { config, record } = state;
  const required = listRequiredFences(config);
  if (required.length === 0) {
    return {
      ok: true,
      sentence: 'None of its fences acts on a machine, so there is nothing to test.',
    };
  }
  const failed = listFailedFences(required, record);
  const hours = untestedHours(required, record, nowMs);
  const nodeName = (id: NodeId): string => config.nodes.find((node) => node.id === id)?.name ?? id;
  const failures = failed
    .map(({ node, kind, code }) => `${nodeName(node)} ${kind} (${code})`)
    .join(', ');
  const unconfirmed = findUnconfirmed(state);
  if (unconfirmed && failed.every(({ code }) => code === 'PowerUnconfirmed')) {
    return { ok: false, sentence: describeUnconfirmed(config.id, unconfirmed.name) };
  }
  if (failed.length > 0) {
    return {
      ok: false,
      sentence: `${failed.length} of ${pluralize(required.length, 'fence')} failed the last test: ${failures}.`,
    };
  }
  if (hours >= neverHours) {
    return {
      ok: false,
      sentence:
        required.length === 1
          ? 'Its fence has never passed a test.'
          : `At least one of its ${required.length} fences has never passed a test.`,
    };
  }
  const age = hours === 0 ? 'less than an hour' : `${hours} h`;
  const sentence =
    required.length === 1
      ? `Its fence worked when it was tested ${age} ago.`
      : `All ${required.length} fences worked when they were tested, the oldest ${age} ago.`;
  return { ok: hours < fenceTestOverdueHours, sentence };
};
