import { BatonError } from '../errors.ts';
import { isRecord } from './chain-rules.ts';
import type { MonitoredConfig, ValidatorConfig, ValidatorsFile } from './config.ts';
import { fillPlaceholders } from './draft.ts';

/** A validator without nodes: Baton monitors it, and has no key or lease for it. */

export const custodyFields = ['nodes', 'holder', 'custody', 'kmsKey'];

/** An entry with only some of these fields is an incomplete protected validator, and is rejected. */
export const lacksNodes = (validator: unknown): validator is Record<string, unknown> =>
  isRecord(validator) && !custodyFields.some((field) => field in validator);

/** Lets one schema validate both kinds of entry, with the same errors. The node is never stored. */
export const addPlaceholderNode = (validator: unknown): unknown =>
  lacksNodes(validator)
    ? fillPlaceholders({ ...validator, holder: 'none', nodes: [{ name: 'none' }] })
    : validator;

/** Drops the nodes. One vantage is then enough for a verdict, because nothing moves on it. */
export const toMonitored = (config: MonitoredConfig): MonitoredConfig => {
  const { id, chain, vantages, policy, timing, health } = config;
  const verdict = {
    ...policy.verdict,
    vantages: Math.min(policy.verdict.vantages, vantages.length),
  };
  return { id, chain, vantages, policy: { ...policy, verdict }, timing, ...(health && { health }) };
};

export const addNodesCommand = 'baton init --add';
export const enrolCommand = 'baton apply validators.yaml --wait';

/** For a command that needs a key, a lease or a node. */
export const noNodesError = (id: string): BatonError =>
  new BatonError('ValidatorUnknown', `${id} has no nodes, so Baton only monitors it`, {
    reason: 'NoNodes',
    fix: `To protect it, add its nodes under the same id (docs/reference/validators.md): ${addNodesCommand}`,
  });

/** For a command that needs a key or a lease. */
export const notEnrolledError = ({ id, kmsKey }: ValidatorConfig): BatonError =>
  new BatonError(
    'ValidatorUnknown',
    `${id} is prepared but not enrolled: it signs with its own key, which Baton cannot move`,
    {
      reason: 'NotEnrolled',
      fix:
        kmsKey === undefined
          ? `To protect it, seal its key (baton seal ${id} --key-file FILE), then run: ${enrolCommand}`
          : `To protect it, run: ${enrolCommand}`,
    },
  );

/** @throws BatonError ValidatorUnknown if the file lists this validator without nodes. */
export const requireNodesInFile = (
  { monitored }: Pick<ValidatorsFile, 'monitored'>,
  validator: string | undefined,
): void => {
  const found = monitored?.find(({ id }) => id === validator);
  if (found) throw noNodesError(found.id);
};
