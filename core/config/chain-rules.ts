import type { z } from 'zod';
import { BatonError } from '../errors.ts';
import type { DutyNumbering } from '../safety/watermark.ts';
import type { ChainConfig, Policy } from './config.ts';

/**
 * What the core rules need to know about a chain. Each folder under chains/ provides it, so core/
 * refers to no chain by name.
 */

/** What is at stake on a chain, and the defaults for validators.yaml that follow from it. */
export interface Risk {
  /** The cost of not signing. */
  readonly downtime: string;
  /** The cost of signing twice. */
  readonly equivocation: string;
  /** Where those costs are documented. */
  readonly sources: readonly string[];
  /** Defaults of `policy` on this chain. */
  readonly policy: Partial<
    Pick<Policy, 'mode' | 'evidence' | 'maxLag' | 'watermarkMargin' | 'haltAfterMs'>
  >;
  /** Defaults of `timing` on this chain. */
  readonly timing: { readonly coolDownMs?: number; readonly verifyDeadlineMs?: number };
}

interface ChainProblem {
  readonly field: string;
  readonly message: string;
  readonly fix: string;
}

export interface ChainRules {
  /** The value of `chain.kind` in validators.yaml. */
  readonly kind: string;
  /** The schema of `chain` in validators.yaml. */
  readonly config: z.ZodObject<{ readonly kind: z.ZodLiteral<string> }>;
  /** If Baton can watch more than it can sign for: the narrower schema of a validator with nodes. */
  readonly withNodes?: { readonly config: ChainRules['config']; readonly problem: ChainProblem };
  /** Normalizers for the fields of `chain` that operators paste from the chain's own tools. */
  readonly pasted?: Readonly<Record<string, (value: unknown) => unknown>>;
  /**
   * The validator's signing keys, as the chain identifies them. No two validators in a file may
   * share one.
   */
  readonly listKeys: (chain: ChainConfig) => readonly string[];
  /** How this chain numbers its duties. */
  readonly duty: (chain: ChainConfig) => DutyNumbering;
  /**
   * True if the guard is the signer, and can therefore stop immediately. A daemon that signs on its
   * own may wake from a freeze and sign before it is stopped.
   */
  readonly guardSigns: (chain: ChainConfig) => boolean;
  /**
   * True if the chain has a signer that consults the arbiter before each signature leaves, which
   * `custody: gate` requires.
   */
  readonly arbiter?: (chain: ChainConfig) => boolean;
  /**
   * How many signatures the arbiter decides in normal operation, for cost estimates. `blockMs` is
   * the time of a block or slot, and defaults to mainnet's.
   */
  readonly signaturesPerHour?: (chain: ChainConfig, blockMs?: number) => number;
  /**
   * Set if the chain's keys are Ed25519. KMS supports those, so with `custody: gate` the key may
   * stay in KMS.
   */
  readonly keyInKms?: true;
  /**
   * True if a standby cannot sign until an operator has registered its keys, which takes hours. A
   * failover that no operator requested then always needs approval.
   */
  readonly standbyNeedsOperator?: (chain: ChainConfig) => boolean;
  readonly risk: Risk;
  /**
   * Validates the fields of `chain` against each other and against the policy. Returns the first
   * problem, or null.
   */
  readonly check?: (config: {
    readonly chain: ChainConfig;
    readonly policy: Policy;
  }) => ChainProblem | null;
}

/** Chains by their kind. */
export type ChainTable = Readonly<Record<string, ChainRules>>;

/** @throws BatonError ChainUnknown. */
export const getChainRules = <Rules extends ChainRules>(
  { id, chain: { kind } }: { readonly id: string; readonly chain: ChainConfig },
  chains: Readonly<Record<string, Rules>>,
): Rules => {
  const rules = Object.hasOwn(chains, kind) ? chains[kind] : undefined;
  if (rules) return rules;
  throw new BatonError(
    'ChainUnknown',
    `${id}: this version knows no chain of kind ${kind}: expected ${Object.keys(chains).join(', ')}`,
    {
      field: 'chain.kind',
      fix: 'Deploy the version that wrote this configuration, or a later one.',
    },
  );
};

/** An object with fields, as JSON and YAML have them. */
export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * Fills in the chain's defaults where the validator entry sets no value. A value with an unexpected
 * shape is left for the schema to reject.
 */
export const applyChainDefaults = (validator: unknown, chains: ChainTable): unknown => {
  if (!isRecord(validator) || !isRecord(validator['chain'])) return validator;
  const { kind } = validator['chain'];
  const matching = Object.values(chains).find((rules) => rules.kind === kind);
  if (matching === undefined) return validator;
  const { risk } = matching;
  const { policy = {}, timing = {} } = validator;
  return {
    ...validator,
    ...(isRecord(policy) ? { policy: { ...risk.policy, ...policy } } : {}),
    ...(isRecord(timing) ? { timing: { ...risk.timing, ...timing } } : {}),
  };
};
