import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { unlessMissing } from '../../../adapters/os/client-files.ts';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import type { Obstacle } from '../../interface/node/launch.ts';
import type { LayoutContext } from '../../interface/node/layout.ts';
import { pickClients } from '../../shared/node/client-search.ts';
import { parseNode } from '../config.ts';
import { readAddress } from './layout.ts';
import { isAgave, readAgaveSettings } from './start-settings.ts';

/** No setting names the authorized voter, so the way back learns it from the node's last term. */

const toFile = (stateDir: string): string => join(stateDir, 'last-voter');

/** Never throws, because a full disk must not keep the validator from voting. */
export const recordVoter = (stateDir: string, address: string): void => {
  try {
    writeFileSync(toFile(stateDir), address, { mode: 0o600 });
  } catch (error) {
    logFailure('Recording the voter', error);
  }
};

/** Firedancer's voter never leaves its machine. */
export const compareVoter = async ({ config, launch }: LayoutContext): Promise<Obstacle[]> => {
  const { client: kind, identity } = parseNode(config.chain);
  const voter = unlessMissing(() => readFileSync(toFile(config.paths.stateDir), 'utf8'));
  if (!voter || kind !== 'agave') return [];
  const loaded = pickClients(launch.next, launch, isAgave)
    .flatMap((client) => readAgaveSettings(client).voters.values.map(client.locate))
    .map((file) => file && readAddress(file));
  if (loaded.length === 0 ? voter === identity : loaded.includes(voter)) return [];
  return [
    {
      cause: `the validator would start without ${voter}, the voter of its last term`,
      fix: 'Take that keypair from the recovery copy, and name it in --authorized-voter.',
    },
  ];
};
