import { chmodSync, cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sealKeystore } from '../../../chains/ethereum/keys/keystore.ts';
import { interopSecret } from '../ethereum/keys.ts';
import type { PrysmNet } from '../ethereum/prysm/net.ts';
import { derivePublicKeys } from '../ethereum/team.ts';

/** The keystores and the wallet with which the reader of docs/guides/ethereum.md begins. */

export const mainnetRoot = '0x4b363db94e286120d76eb905340fdd4e54bfe9f06bf33ff6cf5ad27f511bfe95';

/** The guide's public keys are the first four of every development chain. */
export const indices = [0, 1, 2, 3];

/** Writes `validator_keys`, `password.txt` and `config.yml`, which the machines see in /opt/site. */
export const writeSharedFolder = async (folder: string, net: PrysmNet): Promise<void> => {
  const password = 'of-a-test-chain';
  mkdirSync(join(folder, 'validator_keys'), { recursive: true });
  writeFileSync(join(folder, 'password.txt'), `${password}\n`);
  cpSync(join(net.folder, 'config.yml'), join(folder, 'config.yml'));
  for (const [index, publicKey] of (await derivePublicKeys(indices)).entries()) {
    const secret = Buffer.from(interopSecret(index), 'hex');
    const { keystore } = await sealKeystore({ publicKey, secret, password });
    writeFileSync(join(folder, 'validator_keys', `keystore-${index}.json`), keystore);
  }
  chmodSync(folder, 0o755);
};

export const importWallet = `useradd --system --create-home --home-dir /var/lib/prysm prysm
  sudo -u prysm install -m 600 /opt/site/password.txt /var/lib/prysm/wallet-password.txt
  sudo -u prysm validator accounts import --accept-terms-of-use --keys-dir=/opt/site/validator_keys \\
    --account-password-file=/opt/site/password.txt \\
    --wallet-dir=/var/lib/prysm/wallet --wallet-password-file=/var/lib/prysm/wallet-password.txt`;
