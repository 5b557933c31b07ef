import { rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { readClientFile } from '../../../adapters/os/client-files.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { ForeignFile } from '../../interface/node/layout.ts';
import { walletFile } from './clients/prysm.ts';

/**
 * The checksums of the wallets that the inventory has opened, and that hold only other validators'
 * keys. The driver cannot open a wallet, and would otherwise set it aside.
 */

const toFile = (stateDir: string): string => join(stateDir, 'foreign-wallets');

export const recordForeignWallets = (stateDir: string, files: readonly ForeignFile[]): void => {
  const wallets = files.filter(({ path }) => basename(path) === walletFile);
  if (wallets.length === 0) rmSync(toFile(stateDir), { force: true });
  else writeFileSync(toFile(stateDir), wallets.map(({ hash }) => hash).join('\n'));
};

export const isForeignWallet = (stateDir: string, path: string): boolean =>
  readClientFile(toFile(stateDir))?.includes(hashJson(readClientFile(path))) === true;
