import { getProgramName } from '../../shared/node/client-search.ts';
import type { HandOverRules } from '../../interface/node/hand-over.ts';
import { getJson } from '../../shared/rpc/http.ts';
import { listFlagValues } from '../../interface/node/launch.ts';
import { parseNode } from '../config.ts';
import { inspectLayout, isNeard } from './layout.ts';
import { parseStatus } from '../protocol/node-rpc.ts';

export const nearHandOver: HandOverRules = {
  readProgress: async ({ chain }, _, signal) => {
    const { sync_info: sync } = parseStatus(await getJson(parseNode(chain).rpc, '/status', signal));
    return { synced: !sync.syncing, height: sync.latest_block_height };
  },
  inspectLayout,
  // Many other programs have the command `run`.
  isClient: (program) => {
    if (!isNeard(program)) return false;
    // neard takes `--home` before `run`, and cosmovisor after it.
    const args = program.args.slice(0, program.args.indexOf('run'));
    return (
      getProgramName(program).includes('near') || listFlagValues({ args }, ['--home']).length > 0
    );
  },
  safeStart: 'the chain is 30 blocks past its present height',
};
