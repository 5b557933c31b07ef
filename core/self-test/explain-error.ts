import { BatonError } from '../errors.ts';
import { failed, type CheckOutcome } from './check.ts';

/** Turns an error into a failed check that quotes AWS's own message. */

const maxCauses = 5;
const deniedNames = ['AccessDenied', 'AccessDeniedException', 'AuthorizationErrorException'];

export const fixPermission =
  'Allow that action in the permissions boundary, service control policy or key policy that ' +
  'denies it. If the role was edited, deploy the stack again.';

/** The error, followed by its causes. */
const listCauses = (error: unknown): Error[] => {
  const errors: Error[] = [];
  for (let next = error; next instanceof Error && errors.length < maxCauses; next = next.cause) {
    errors.push(next);
  }
  return errors;
};

export const isAccessDenied = (error: unknown): boolean =>
  listCauses(error).some(({ name }) => deniedNames.includes(name));

export const explainError = (error: unknown): CheckOutcome => {
  const errors = listCauses(error);
  const root = errors.at(-1);
  const message = errors.map((item) => `${item.name}: ${item.message}`).join(' Caused by ');
  if (isAccessDenied(error)) return failed('AccessDenied', message, fixPermission);
  if (error instanceof BatonError) return failed(error.reason ?? error.code, message, error.fix);
  return failed(
    root?.name ?? 'Unknown',
    message || String(error),
    'Run baton doctor --self-test again. If it fails again, report this message.',
  );
};
