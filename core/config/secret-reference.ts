import * as z from 'zod';

const expected = 'expected a reference: {env: VARIABLE}, {parameter: NAME} or both';

/** Where a secret is kept. With both fields, one file serves `baton watch` and the stack. */
export const secretReference = z
  .strictObject(
    {
      /** The environment variable that `baton watch` reads. */
      env: z
        .string()
        .regex(/^[A-Za-z_]\w{0,99}$/, 'expected the name of an environment variable')
        .optional(),
      /** Names the SSM parameter /STACK/vantage/NAME, which the stack and its commands read. */
      parameter: z
        .string()
        .regex(/^[\w-]{1,64}$/, 'expected the NAME in /STACK/vantage/NAME: letters, digits, _, -')
        .optional(),
    },
    { error: expected },
  )
  .refine(({ env, parameter }) => env !== undefined || parameter !== undefined, expected);
export type SecretReference = z.infer<typeof secretReference>;

/** @throws Error whose message names the reference and the cause, and never a value. */
export type ResolveSecret = (reference: SecretReference) => Promise<string>;

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * For `baton watch` only. A stored configuration must never select a variable, or its author
 * could have the reader's AWS credentials sent to any URL.
 */
export const readFromEnv = (variables: Variables, { env, parameter }: SecretReference): string => {
  if (env === undefined) {
    throw new Error(`only the stack reads parameter ${parameter}: add env to the reference`);
  }
  const value = Object.hasOwn(variables, env) ? variables[env]?.trim() : undefined;
  if (!value) throw new Error(`the environment variable ${env} is not set`);
  return value;
};

export const resolveFromEnv =
  (variables: Variables): ResolveSecret =>
  async (reference) =>
    readFromEnv(variables, reference);
