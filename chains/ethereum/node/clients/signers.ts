import type { EthereumNode } from '../../config.ts';
import type { InspectedClient, RemoteSigner } from './client.ts';

/** Tells the guard from other remote signers. */

const parseUrl = ({ url }: RemoteSigner): URL | null => (URL.canParse(url) ? new URL(url) : null);

export const toGuardUrl = ({ signerPort }: EthereumNode): string =>
  `http://127.0.0.1:${signerPort}`;

/** Leaves out any credentials. */
export const describeSigner = (signer: RemoteSigner): string =>
  `the remote signer at ${parseUrl(signer)?.host || 'an unknown address'}`;

export const isGuard = (node: EthereumNode, signer: RemoteSigner): boolean =>
  node.mode === 'signer' &&
  parseUrl(signer)?.origin.replace('localhost', '127.0.0.1') === toGuardUrl(node);

/** The validator's keys for which none of these signers is the guard. */
export const listMissingKeys = (node: EthereumNode, signers: readonly RemoteSigner[]): string[] => {
  const requested = new Set(
    signers
      .filter((signer) => isGuard(node, signer))
      .flatMap((signer) => signer.publicKeys ?? node.publicKeys),
  );
  return node.publicKeys.filter((key) => !requested.has(key));
};

/** The signers, other than the guard, from which the client may get this validator's signatures. */
export const listOtherSigners = (node: EthereumNode, client: InspectedClient): RemoteSigner[] =>
  client.signers.filter(
    (signer) =>
      !isGuard(node, signer) &&
      (signer.publicKeys?.some((key) => node.publicKeys.includes(key)) ?? true),
  );

/** Another address with the guard's port may be forwarded to the guard, so it proves nothing. */
export const hasOtherPort = (node: EthereumNode, signer: RemoteSigner): boolean => {
  const url = signer.url.includes('$') ? null : parseUrl(signer);
  return url !== null && url.port !== String(node.signerPort);
};

export const isProvenOtherSigner = (node: EthereumNode, signer: RemoteSigner): boolean =>
  signer.publicKeys !== null && hasOtherPort(node, signer);
