import { registry } from '../../../chains/registries/chains.ts';
import { parseDraftFile } from '../../../core/config/validators-file.ts';
import { BatonError } from '../../../core/errors.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { GlobalOptions } from '../../io/global-options.ts';
import type { Output } from '../../io/output.ts';
import { readDeployTarget } from '../../io/samconfig.ts';
import { parseYaml, readValidatorsText } from '../../io/yaml.ts';
import type { Context } from '../context.ts';
import { findWatches, type FoundWatches, type RunningWatch } from '../local-watch/client.ts';
import { localProfiles } from '../stack/credentials.ts';

/**
 * Decides whether `pause` and `resume` act on the stack or on `baton watch`. An operator who believes
 * that failovers are paused will stop the validator, so a watch never stands in for a stack that
 * cannot be reached.
 */

interface TargetOptions extends GlobalOptions {
  readonly watch?: boolean;
  readonly state?: string;
}

const stackVariable =
  /^(BATON_(STACK|TABLE|KMS_KEY|STATE_MACHINE|LOCAL)|AWS_(PROFILE|(DEFAULT_)?REGION|ACCESS_KEY_ID))$/;

const hasStackOption = ({ stack, region, profile, settings }: GlobalOptions): boolean =>
  (stack ?? region ?? profile ?? settings) !== undefined;

const isAwsConfigured = async (options: GlobalOptions): Promise<boolean> =>
  hasStackOption(options) ||
  Object.keys(process.env).some((name) => stackVariable.test(name)) ||
  Object.keys(await localProfiles.read()).length > 0 ||
  (await readDeployTarget()).stack !== undefined;

/** Nodes in its file suggest a stack, whose settings `sudo` or cron may have dropped. */
const mayHaveStack = async ({ file }: RunningWatch): Promise<boolean> =>
  file !== null &&
  readValidatorsText(file)
    .then((text) => parseDraftFile(parseYaml(text, file), registry).validators.length > 0)
    .catch(logAndReturn(`Reading ${file}`, true));

const findWatchesWithoutStack = async (options: GlobalOptions): Promise<FoundWatches | null> => {
  if (await isAwsConfigured(options)) return null;
  const found = await findWatches(undefined);
  if (found.watches.length === 0 && found.errors.length === 0) return null;
  return (await Promise.all(found.watches.map(mayHaveStack))).includes(true) ? null : found;
};

/** @throws BatonError InputInvalid, or whatever `connect` throws. */
export const findPauseTarget = async (
  output: Output,
  connect: (output: Output) => Promise<Context>,
  options: TargetOptions,
): Promise<Context | FoundWatches> => {
  if (options.watch || options.state !== undefined) {
    if (!hasStackOption(options)) return findWatches(options.state);
    throw new BatonError('InputInvalid', 'the options name both a local watch and a stack', {
      field: '--watch',
      fix: 'Run the command once for each.',
    });
  }
  try {
    return await connect(output);
  } catch (error) {
    if (!(error instanceof BatonError) || error.code !== 'InputInvalid') throw error;
    const { code, message, reason, field, cause } = error;
    const found = reason === 'CredentialsInvalid' && (await findWatchesWithoutStack(options));
    if (found) {
      output.progress('AWS is not set up here, so this acts on baton watch and on no stack.');
      return found;
    }
    const hint = 'for baton watch on this machine, add --watch';
    throw new BatonError(code, message, { reason, field, cause, fix: `${error.fix}   (${hint})` });
  }
};
