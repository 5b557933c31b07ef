import { secretsAlias } from '../../../adapters/aws/secrets/secrets.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Context } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import type { lockSecretsJson } from './json.ts';

/**
 * `baton lock-secrets`: re-encrypts the stack's exposed secrets under the key that only its
 * functions may use.
 */
export const lockSecrets = async (
  context: Context,
  { yes }: { readonly yes?: boolean },
): Promise<CommandResult<typeof lockSecretsJson>> => {
  const { secrets, output } = context;
  const key = secretsAlias(context.stackReader.stack);
  const { open, stranded } = await secrets.inspect();
  if (open.length > 0) {
    const question = `Operators cannot read ${open.join(', ')} afterwards, and their earlier versions are deleted. Lock them?`;
    if (!yes && !(await context.confirm(question))) {
      throw new BatonError('ApprovalInvalid', 'nothing was locked: it was not confirmed', {
        reason: 'NotConfirmed',
        fix: 'baton lock-secrets --yes',
      });
    }
    output.progress('This takes a minute or more. The secrets keep working meanwhile.');
  }
  await secrets.lock();
  return {
    lines: [
      ...open.map((name) => `Locked ${name}.`),
      ...stranded.map(
        (name) =>
          `${name} is locked and works from its copy ${name}.moving. Store it under its own name when you next change it.`,
      ),
      open.length === 0
        ? 'No secret is exposed.'
        : `Other machines could read these until now. Replace them, and store the new ones with --key-id ${key}.`,
    ],
    json: { key, locked: open, stranded },
  };
};
