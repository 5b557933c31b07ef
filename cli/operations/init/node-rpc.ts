import { homedir } from 'node:os';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import { findNodeHome, isCertainHome } from '../../../chains/cometbft/node/node-home.ts';
import { toPlainInvocation } from '../../../chains/interface/node/launch.ts';

/** The address at which a guard reaches its own CometBFT node, in case init runs on a node. */
export const findLocalRpc = (unit: string): { file: string; url: string } | undefined => {
  const command = { ...toPlainInvocation([unit.replace(/\.service$/, '')]), userHome: homedir() };
  // The shell's variable comes last, because it may be meant for another chain.
  for (const given of new Set([undefined, process.env['DAEMON_HOME']])) {
    try {
      const home = findNodeHome([command], given);
      if (home?.rpc && isCertainHome(home)) return { file: home.configFile, url: home.rpc };
    } catch (error) {
      logFailure("Reading the node's config.toml", error);
    }
  }
  return undefined;
};
