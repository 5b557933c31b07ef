import * as z from 'zod';

const withoutChoice = z.looseObject({
  custody: z.literal('release').optional(),
  nodes: z.array(z.looseObject({ power: z.unknown().optional() })),
  policy: z.looseObject({ powerOn: z.undefined().optional() }).optional(),
});

/**
 * Sets `policy.powerOn` in unvalidated answers if Baton can cut a node's power. An absent value
 * leaves the machine off, as it did in files from earlier releases.
 */
export const withPowerOn = (
  validator: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> => {
  const nodes = withoutChoice.safeParse(validator).data?.nodes ?? [];
  if (!nodes.some(({ power }) => Boolean(power))) return validator;
  return {
    ...validator,
    policy: { ...(validator['policy'] as object | undefined), powerOn: true },
  };
};
