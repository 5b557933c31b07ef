import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { hasDistinctKeys } from '../../../core/failover/readiness/distinct-keys.ts';

const singleCommands =
  'Use baton init --add, node add, apply --prepare, fence-test, seal and apply --wait (docs/reference/set-up-commands.md)';

/** @throws BatonError NothingToMove for a set-up in which no key moves to a standby. */
export const requireSupported = (
  config: Pick<ValidatorConfig, 'chain'> & {
    readonly id: string;
    readonly custody?: string | undefined;
  },
): void => {
  const refuse = (reason: string, page: string): BatonError =>
    new BatonError('NothingToMove', `baton protect cannot set up ${config.id}, because ${reason}`, {
      fix: `${singleCommands}, as ${page} says.`,
    });
  if (config.custody === 'gate') {
    throw refuse('with custody gate every member signs', 'docs/advanced.md#active-active-signing');
  }
  if (hasDistinctKeys(config)) {
    const page = 'docs/guides/other-chains.md#mode-distinct-keys';
    throw refuse('in mode distinct-keys no key leaves its node', page);
  }
};
