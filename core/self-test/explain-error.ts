import { BatonError } from '../errors.ts';
import { endWithPeriod } from '../format.ts';
import { failed, type CheckOutcome } from './check.ts';

/** Turns an error into a failed check that quotes AWS's own message. */

const maxCauses = 5;
const deniedNames = ['AccessDenied', 'AccessDeniedException', 'AuthorizationErrorException'];

export const fixPermission =
  'Allow that action in the permissions boundary, service control policy or key policy that ' +
  'denies it. If the role was edited, deploy the stack again.';

export const fixUnknown =
  'Run baton doctor --self-test again. If it fails again, report this message.';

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

/** The messages of the error and its causes. The last one is usually AWS's own. */
export const describeCauses = (error: unknown): string =>
  listCauses(error)
    .map(({ name, message }) => `${name}: ${endWithPeriod(message)}`)
    .join(' Caused by ') || String(error);

export const explainError = (error: unknown): CheckOutcome => {
  const message = describeCauses(error);
  if (isAccessDenied(error)) return failed('AccessDenied', message, fixPermission);
  if (error instanceof BatonError) return failed(error.reason ?? error.code, message, error.fix);
  return failed(listCauses(error).at(-1)?.name ?? 'Unknown', message, fixUnknown);
};
