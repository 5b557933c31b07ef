import * as z from 'zod';

/** The ways of running a client that no setting makes safe. They are refused before any change. */

export const unsupportedSetup = z.enum(['RocketPool']);
export type UnsupportedSetup = z.infer<typeof unsupportedSetup>;

const reasons: Readonly<Record<UnsupportedSetup, string>> = {
  RocketPool:
    'Rocket Pool restarts this client itself, and can write its keystores again from the seed on this machine, so it could sign beside another holder',
};

export const explainUnsupported = (
  setup: UnsupportedSetup,
  unit: string,
): { readonly cause: string; readonly fix: string } => ({
  cause: `Baton cannot protect ${unit}: ${reasons[setup]}`,
  fix: 'Leave the validator as it is, and monitor it with: baton watch',
});
