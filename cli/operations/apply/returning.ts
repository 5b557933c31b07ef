import { formatKeys } from '../../../core/admission/keys.ts';
import { BatonError } from '../../../core/errors.ts';
import { pluralize, shortKeyLength } from '../../../core/format.ts';
import type { Admission } from '../admission/admit.ts';
import type { Context } from '../context.ts';
import { readStatement, requireStatement } from './statement.ts';

/**
 * Whoever seals a new key shows that it is meant to sign here. An outdated file shows nothing, and a
 * key is silent while it moves to its next operator. So a statement takes the place of the seal. It
 * must name a key, because a script's standing statement was written about others.
 * @returns the statement, or undefined if there is none and none is needed.
 * @throws BatonError InputInvalid.
 */
export const requireReturnStatement = async (
  context: Context,
  admissions: readonly Admission[],
  { attest, yes }: { readonly attest?: string; readonly yes?: boolean },
): Promise<string | undefined> => {
  let statement = attest;
  for (const { config, returning = [] } of admissions) {
    if (returning.length === 0) continue;
    const names = returning.map((key) => key.slice(0, shortKeyLength));
    const problem = `${config.id} would get back ${pluralize(returning.length, 'key')} that an earlier apply took out, and that may be about to sign elsewhere: ${formatKeys(returning)}`;
    statement = names.some((name) => attest?.includes(name)) ? attest : undefined;
    if (statement === undefined && !yes) {
      context.output.progress(`! ${problem}`);
      statement = await readStatement(context, [config], {});
    }
    if (!statement) {
      throw new BatonError('InputInvalid', `${problem}; nothing was written`, {
        field: '--attest',
        fix: `If this configuration is outdated, use the current one. Otherwise use --attest to state why no other signer has or will get these keys, and name ${names[0]} in that statement.`,
      });
    }
    requireStatement('giving a key back to', [config], statement);
  }
  return statement;
};
