import * as z from 'zod';
import { readClientFile } from '../../../adapters/os/client-files.ts';
import { tryParseJson } from '../../../core/parse.ts';
import type { DiscoverClient } from '../../interface/node/discovery.ts';
import { listFlagValues } from '../../interface/node/launch.ts';
import { getProgramName, readKeyCandidate } from '../../shared/node/client-search.ts';
import { findNetworkBeside } from '../../shared/node/genesis.ts';
import { findLocalUrl } from '../../shared/node/local-url.ts';
import { keyFile } from '../keys/own-key.ts';
import { parseSettings } from './config-file.ts';
import { findHomePath, isNeard, readHome, readRunningKey } from './layout.ts';

const rpcSettings = z.object({ rpc: z.object({ addr: z.string() }) });

export const discoverClient: DiscoverClient = (client, { chain, isComplete }) => {
  // Any program with the subcommand `run` may share its user with neard.
  const isNamed =
    getProgramName(client).startsWith('near') || listFlagValues(client, ['--home']).length > 0;
  const home = isNeard(client) && isNamed ? client.locate(findHomePath(client)) : null;
  if (home === null) return null;
  const { configFile, keyFiles } = readHome(home, (path) => {
    const file = client.locate(path);
    return file === null ? [] : [file];
  });
  const text = readClientFile(configFile);
  if (text === null || findNetworkBeside(configFile, chain.chainId) !== undefined) return null;
  const configured = isComplete ? rpcSettings.safeParse(parseSettings(text)).data : undefined;
  const address = listFlagValues(client, ['--rpc-addr']).at(-1) ?? configured?.rpc.addr;
  const key = keyFiles
    .flatMap((file) => tryParseJson(keyFile, readKeyCandidate(file)) ?? [])
    .find(({ account_id: account }) => account === chain.accountId);
  const rpc = findLocalUrl(client, address);
  return {
    name: 'neard',
    home,
    guard: { home, rpc, publicKey: key?.public_key },
    ...(key && { keys: { places: keyFiles, read: () => [key.public_key] } }),
    observe: async ({ isRunning, signal }) => {
      const runsAs = isRunning && rpc !== null ? await readRunningKey(rpc, signal) : undefined;
      // Only a key file of the account shows that a key is this validator's.
      return key && runsAs === key.public_key ? { runsAs } : {};
    },
  };
};
