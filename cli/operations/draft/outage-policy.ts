import * as z from 'zod';

/**
 * What a new validator's holder does without AWS. `baton init` always writes its choice down,
 * because an absent value means `stop`, as it did in files from earlier releases.
 */

/** `hold`, unless something relies on a holder that stops by itself. */
export const proposeOutagePolicy = (validator: {
  readonly custody?: unknown;
  readonly evidence?: readonly unknown[] | undefined;
}): 'stop' | 'hold' =>
  validator.custody === 'gate' || validator.evidence?.includes('lapsed') ? 'stop' : 'hold';

const policyWithoutChoice = z.looseObject({
  evidence: z.array(z.unknown()).optional(),
  onControlPlaneLoss: z.undefined().optional(),
});

/** Adds the proposal to unvalidated answers. A malformed policy is left for validation to refuse. */
export const withOutagePolicy = (
  validator: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> => {
  const { custody, policy = {} } = validator;
  const parsed = policyWithoutChoice.safeParse(policy);
  if (!parsed.success) return validator;
  const onControlPlaneLoss = proposeOutagePolicy({ custody, evidence: parsed.data.evidence });
  return { ...validator, policy: { ...(policy as object), onControlPlaneLoss } };
};
