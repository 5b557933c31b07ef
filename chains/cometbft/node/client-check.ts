import { join } from 'node:path';
import * as z from 'zod';
import {
  findFlag,
  findConfigValue,
  type ClientCheck,
  type Launch,
} from '../../interface/node/client-check.ts';
import { getJson } from '../../shared/rpc/http.ts';
import { parseNode } from '../config.ts';
import { rpcReply } from '../protocol/reply.ts';

const status = rpcReply({ node_info: z.object({ version: z.string() }) });
const key = 'double_sign_check_height';
const fix = `Set ${key} = 0 in config.toml, then restart the node.`;

/** Cosmovisor sets the home directory in `DAEMON_HOME`. */
const findHome = (launch: Launch): string | undefined => {
  const { DAEMON_HOME, CMTHOME, TMHOME } = launch.environment;
  return findFlag(launch, '--home') ?? DAEMON_HOME ?? CMTHOME ?? TMHOME;
};

export const clientCheck: ClientCheck = {
  release: async (node, signal) => ({
    name: 'CometBFT',
    version: status.parse(await getJson(parseNode(node).rpc, '/status', signal)).node_info.version,
  }),
  setting: (launch) => {
    let height = findFlag(launch, `--consensus.${key}`);
    if (height === undefined) {
      const home = findHome(launch);
      if (home === undefined) {
        return {
          state: 'unknown',
          sentence: `The unit has no --home, so the guard cannot check ${key}.`,
          fix,
        };
      }
      const file = join(home, 'config', 'config.toml');
      const text = launch.read(file);
      if (text === null) {
        return { state: 'unknown', sentence: `The guard cannot read ${key} in ${file}.`, fix };
      }
      height = findConfigValue(text, key) ?? '0';
    }
    if (Number(height) === 0) return { state: 'off', sentence: `${key} is 0.`, fix };
    const message = `${key} is ${height}: as a standby, the node finds the holder's signatures and exits.`;
    return { state: 'on', sentence: message, fix };
  },
};
