import { registry } from '../../../chains/registries/chains.ts';
import { buildNodeSteps } from '../../../cli/operations/draft/next-steps.ts';
import { validatorConfig } from '../../../core/config/config.ts';
import { buildChainSchema } from '../../../core/config/validators-file.ts';
import { freePort } from '../../../local/loopback.ts';
import { yaml } from '../core.ts';
import { chainRoot, publicKeys } from '../chains/ethereum.ts';

/**
 * The guard's file as `baton init` generates it, for each chain and custody, with the placeholders
 * filled in.
 */

const base58 = '7Np41oeYqPefeNQEHSv1UDhYrehxin3NStELsSKCT4K2';
const spare = '4vJ9JU1bJJE96FWSJKvHsmmFADCg4gpZQff4P3bkLKi';
const hash = `0x${'12'.repeat(32)}`;
const ethereum = {
  kind: 'ethereum',
  publicKeys,
  genesisValidatorsRoot: chainRoot,
  slotsPerEpoch: 32,
};

/**
 * For each chain: `chain` in validators.yaml, and the values that an operator puts in the
 * placeholders.
 */
const chains: readonly [string, Record<string, unknown>, Record<string, unknown>][] = [
  [
    'cometbft',
    { kind: 'cometbft', chainId: 'c-1', publicKey: 'YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4=' },
    {},
  ],
  ['ethereum, mode signer', { ...ethereum, mode: 'signer' }, {}],
  ['ethereum, mode keymanager', { ...ethereum, mode: 'keymanager' }, {}],
  [
    'solana',
    { kind: 'solana', genesisHash: base58, voteAccount: base58, identity: base58 },
    { spareIdentity: spare },
  ],
  [
    'near',
    { kind: 'near', chainId: 'testnet', accountId: 'pool.near' },
    { publicKey: `ed25519:${base58}` },
  ],
  [
    'polkadot',
    { kind: 'polkadot', genesisHash: hash, stash: hash },
    { sessionKeys: `0x${'12'.repeat(64)}`, babeKey: hash },
  ],
  [
    'systemd',
    {
      kind: 'systemd',
      progressPath: '/a',
      progressPointer: '/a',
      headPath: '/b',
      headPointer: '/b',
    },
    {},
  ],
];
export const guardFiles = chains.flatMap(([name, chain, filled]) =>
  (['release', 'gate'] as const)
    .filter(
      (custody) =>
        custody === 'release' ||
        registry[String(chain['kind'])]?.arbiter?.(chain as { kind: string }) === true,
    )
    .map((custody) => [name, custody, chain, filled] as const),
);

export interface Location {
  readonly root: string;
  /** The server that receives all of the guard's requests. */
  readonly url: string;
}

/** Points the file's paths and URLs at this location, and its listener at a free port. */
const relocate = async (text: string, { root, url }: Location): Promise<string> =>
  text
    .replaceAll(/http:\/\/127\.0\.0\.1:\d+/g, url.replace(/\/$/, ''))
    .replaceAll('"signerPort":9000', `"signerPort":${await freePort()}`)
    .replaceAll(
      /"(unix:\/\/)?\/(run|var|etc|mnt|home|usr)\//g,
      (_, scheme: string | undefined, top: string) => `"${scheme ?? ''}${root}/${top}/`,
    );

export const makeGuardFile = async (
  [, custody, chain, filled]: (typeof guardFiles)[number],
  place: Location,
): Promise<string> => {
  const [item] = (yaml() as { validators: Record<string, unknown>[] }).validators;
  const config = validatorConfig
    .extend({ chain: buildChainSchema(registry) })
    .parse({ ...item, chain, custody });
  const [node] = config.nodes;
  if (node === undefined) throw new Error('no node');
  const { guard } = buildNodeSteps(config, node, { unit: 'x.service' });
  const known = { table: 'baton', keyId: 'k', build: 'b', region: 'eu-central-1' };
  return relocate(
    JSON.stringify({ ...guard, ...known, chain: { ...(guard['chain'] as object), ...filled } }),
    place,
  );
};
