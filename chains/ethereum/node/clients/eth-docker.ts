import { basename, dirname, join } from 'node:path';
import type { ClientLaunch, Invocation } from '../../../interface/node/launch.ts';
import type { ClientName, ClientRules } from './client.ts';

/** eth-docker starts each client through a script in its image, which turns variables into flags. */

export const hasEntryScript = ({ args, image }: Invocation): boolean =>
  image !== null && /^docker-entrypoint(-vc)?\.sh$/.test(basename(args[0] ?? ''));

const signerFlags: Record<ClientName, (url: string) => string[]> = {
  Lighthouse: () => [],
  Lodestar: (url) => [`--externalSigner.url=${url}`, '--externalSigner.fetch'],
  Nimbus: (url) => [`--web3-signer-url=${url}`],
  Prysm: (url) => [
    `--validators-external-signer-url=${url}`,
    `--validators-external-signer-public-keys=${url}/api/v1/eth2/publicKeys`,
  ],
  Teku: (url) => [`--validators-external-signer-url=${url}`],
};

/** Other images have a script of the same name, but not this variable. */
export const findDoppelgangerVariable = (invocation: Invocation): string | undefined =>
  hasEntryScript(invocation) ? invocation.environment['DOPPELGANGER'] : undefined;

const listDoppelgangerFlags = (invocation: Invocation, rules: ClientRules): string[] => {
  const value = findDoppelgangerVariable(invocation);
  const flag = `--${rules.doppelgangerOptions[0]}`;
  if (value === 'true' || value?.includes('$')) return [`${flag}=${value}`];
  return value !== undefined && rules.detectsDoppelgangersByDefault ? [`${flag}=false`] : [];
};

export const listAddedFlags = (invocation: Invocation, rules: ClientRules): string[] => {
  if (!hasEntryScript(invocation)) return [];
  const { name } = rules;
  const { NETWORK, WEB3SIGNER, W3S_NODE = '', VC_EXTRAS = '' } = invocation.environment;
  const networkFlag = name === 'Prysm' ? `--${NETWORK}` : `--network=${NETWORK}`;
  return [
    ...(NETWORK ? [networkFlag] : []),
    ...(WEB3SIGNER === 'true' ? signerFlags[name](W3S_NODE) : []),
    ...listDoppelgangerFlags(invocation, rules),
    ...(VC_EXTRAS.match(/\S+/g) ?? []),
  ];
};

/** The keystores stay in the project's folder after `ethd keys import`. */
export const listImportSources = ({ next, files }: ClientLaunch): string[] =>
  next.some(hasEntryScript)
    ? files
        .filter((file) => /\.ya?ml$/.test(file))
        .map((file) => join(dirname(file), '.eth', 'validator_keys'))
    : [];
