import { join, resolve } from 'node:path';
import * as z from 'zod';
import { tryParseJson } from '../../core/parse.ts';
import type { HandOverRules, UnitLaunch } from '../hand-over.ts';
import { getJson } from '../http.ts';
import { parseNode } from './config.ts';
import { parseStatus } from './node-rpc.ts';
import { keyFile } from './own-key.ts';

const keyName = 'validator_key.json';

/** config.json may have comments, so it is not parsed as JSON. */
const findKeyFile = (home: string, launch: UnitLaunch): string => {
  const text = launch.read(join(home, 'config.json')) ?? '';
  return resolve(home, /^[^/\n]*"validator_key_file"\s*:\s*"([^"]*)"/m.exec(text)?.[1] ?? keyName);
};

const withSecret = keyFile.and(
  z.union([z.object({ secret_key: z.string() }), z.object({ private_key: z.string() })]),
);

export const nearHandOver: HandOverRules = {
  readProgress: async ({ chain }, _, signal) => {
    const { sync_info: sync } = parseStatus(await getJson(parseNode(chain).rpc, '/status', signal));
    return { synced: !sync.syncing, height: sync.latest_block_height };
  },
  listKeyPlaces: ({ chain }, launch) => {
    const { home } = parseNode(chain);
    return [join(home, keyName), findKeyFile(home, launch)];
  },
  recognize: ({ chain }, { text }) =>
    tryParseJson(withSecret, text)?.public_key === parseNode(chain).publicKey ? 'key' : 'other',
  listMissingSteps: ({ chain, paths }, launch) => {
    const { home } = parseNode(chain);
    const expected = join(paths.keyDir, keyName);
    if (findKeyFile(home, launch) === expected) return [];
    return [`Set "validator_key_file": "${expected}" in ${join(home, 'config.json')}.`];
  },
};
