import { isPlaceholder } from '../../../core/approvals/statement.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { falseAttestationWarning } from '../../../core/watch/still-signing.ts';
import { parseFreeText, type Context } from '../context.ts';

const minStatementLength = 20;

/**
 * The statement that enrolment requires, from `--attest` or a prompt. Empty if no validator is
 * being enrolled, or there is no terminal.
 */
export const readStatement = async (
  context: Context,
  enrolling: readonly ValidatorConfig[],
  { attest }: { readonly attest?: string },
): Promise<string> => {
  if (attest !== undefined) return parseFreeText(attest, '--attest');
  if (enrolling.length === 0) return '';
  const typed = await context.ask(
    `${falseAttestationWarning}\nWhere was the key until now, and what did you do so that no other copy of it can sign?`,
  );
  return typed === null || typed === '' ? '' : parseFreeText(typed, '--attest');
};

/**
 * A node may sign on the strength of this statement, so it must say something.
 * @throws BatonError InputInvalid.
 */
export const requireStatement = (
  action: string,
  configs: readonly ValidatorConfig[],
  statement: string,
): void => {
  if (configs.length === 0) return;
  const names = configs.map(({ id }) => id).join(', ');
  const field = '--attest';
  const fix = `Use ${field} to state where the key was, and what you did so that no copy of it can sign (at least ${minStatementLength} characters).${action === 'enrolling' ? ' To store only the nodes and test their fences first, add --prepare instead.' : ''}`;
  if (statement.length < minStatementLength) {
    throw new BatonError(
      'InputInvalid',
      `${action} ${names} needs your statement that no other copy of the key can sign`,
      { field, fix },
    );
  }
  if (isPlaceholder(statement, names.split(', '))) {
    throw new BatonError(
      'InputInvalid',
      'the statement is only the example that Baton shows, and does not describe this key',
      { field, fix },
    );
  }
};
