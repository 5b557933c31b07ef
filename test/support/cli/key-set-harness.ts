import { generateIdentity, identityToRecipient } from 'age-encryption';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach } from 'vitest';
import { loadBls } from '../../../chains/ethereum/keys/bls.ts';
import { sealKeystore } from '../../../chains/ethereum/keys/keystore.ts';
import { appendProtocols } from '../../../core/guard/builds.ts';
import { makeBeaconState, serveBeacon, slotsPerEpoch, type BeaconState } from '../chains/beacon.ts';
import { chainRoot } from '../chains/ethereum.ts';
import { hubKey } from '../core.ts';
import { fileFor } from './admission-harness.ts';
import { dir, file } from './cli-harness.ts';

/** Sets of real Ethereum keys, each key named by a number. */

const bls = await loadBls();
export const root = chainRoot;
export const newBuild = appendProtocols('test', '', { follows: true });
export const secretOf = (key: number): string => key.toString(16).padStart(64, '0');
export const publicKeyOf = (key: number): string =>
  bls(Buffer.from(secretOf(key), 'hex')).publicKey;

export const chainOf = (keys: number[]) => ({
  kind: 'ethereum',
  mode: 'signer',
  publicKeys: keys.map(publicKeyOf),
  genesisValidatorsRoot: root,
  slotsPerEpoch,
});

export let beacon: BeaconState;
let vantages: object[];

/** The vantages of `fileForSet`. Keys 1 and 2 are active and silent, and the others unknown. */
export const useBeacon = (): void => {
  beforeEach(async () => {
    const keys = new Map([1, 2].map((key) => [key, publicKeyOf(key)]));
    beacon = { ...makeBeaconState(), head: 46, electra: true, keys };
    const servers = await Promise.all([beacon, beacon].map(serveBeacon));
    vantages = servers.map(({ url }, index) => ({ name: `v${index}`, url }));
    return () => Promise.all(servers.map((server) => server.close()));
  });
};

export const fileForSet = (keys: number[], fields: object = {}, id = 'hub-1'): string =>
  fileFor(id, hubKey, { chain: chainOf(keys), vantages, ...fields });

/** @param locked further keystores, whose password is not given. @returns the options of `seal`. */
export const writeKeystores = async (keys: number[], locked: number[] = []): Promise<string[]> => {
  const folder = mkdtempSync(join(dir, 'keystores-'));
  for (const key of [...keys, ...locked]) {
    const { keystore } = await sealKeystore({
      publicKey: publicKeyOf(key),
      secret: Buffer.from(secretOf(key), 'hex'),
      password: locked.includes(key) ? 'lost' : 'password',
    });
    writeFileSync(join(folder, `keystore-${key}.json`), keystore);
  }
  return ['--key-file', folder, '--password-file', file('password', 'password')];
};

/** An age identity, and an empty folder for its recovery copies. */
export const createRecovery = async () => {
  const folder = mkdtempSync(join(dir, 'copies-'));
  const secret = await generateIdentity();
  const recipient = await identityToRecipient(secret);
  const identity = join(folder, 'identity.txt');
  writeFileSync(identity, secret);
  const to = (name: string): string[] => [
    '--recovery',
    recipient,
    '--recovery-out',
    join(folder, name),
  ];
  return { folder, identity, recipient, to };
};
