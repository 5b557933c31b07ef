import { readClientFile } from '../../../adapters/os/client-files.ts';
import type { ClientSetting } from '../../interface/node/client-check.ts';
import type { Invocation } from '../../interface/node/launch.ts';
import type { LayoutContext } from '../../interface/node/layout.ts';
import { findHiddenArgument, isScript } from '../../shared/node/client-search.ts';
import {
  findNodeHome,
  findOverride,
  isCertainHome,
  listNodeCommands,
  startsNode,
  type NodeHome,
} from './node-home.ts';

/** Whether the node looks for its own signatures when it starts, which a standby would find. */

const key = 'double_sign_check_height';
/** Forks of Tendermint 0.35 write it with hyphens. */
const spellings = [key, key.replaceAll('_', '-')];
const assignment = new RegExp(
  String.raw`^[^#\n]*?(?<![\w-])(?:${spellings.join('|')})"?[ \t]*=[ \t]*["']?\+?(\w+)`,
  'm',
);
const fix = `Set ${key} = 0 in config.toml, then restart the node.`;

const toUnknown = (cause: string): ClientSetting => ({
  state: 'unknown',
  sentence: `The guard cannot check ${key}: ${cause}.`,
  fix: `Check in the node's settings that ${key} is 0.`,
});

const findHeightOverride = (command: Invocation): string | undefined =>
  spellings.map((name) => findOverride(command, `consensus.${name}`)).find(Boolean);

const findDoubt = (home: NodeHome | null, commands: readonly Invocation[]): string | null => {
  // A guessed home is confirmed once it names the guard's socket.
  if (home === null || !(isCertainHome(home) || home.signerAddress.startsWith('unix://'))) {
    return 'the unit does not show where its config/config.toml is';
  }
  if (commands.every((command) => !startsNode(command) || isScript(command.args[0] ?? ''))) {
    return "the unit's commands do not show how the node starts";
  }
  if (commands.some(({ hasHiddenVariables }) => hasHiddenVariables)) {
    return 'the node may get variables that Baton cannot read';
  }
  const hidden = commands.map(findHiddenArgument).find(Boolean);
  return hidden ? `the node takes options from ${hidden}, which Baton cannot read` : null;
};

/** @returns null if it is known to be 0. */
const checkStart = (
  all: readonly Invocation[],
  given: string | undefined,
): ClientSetting | null => {
  const home = findNodeHome(all, given);
  const commands = listNodeCommands(all);
  const overrides = commands.flatMap((command) => findHeightOverride(command) ?? []);
  const inFile = home && assignment.exec(readClientFile(home.configFile) ?? '')?.[1];
  // A script may pass the flag in only one of its branches.
  const isOverridden = overrides.length > 0 && overrides.length === commands.length;
  const heights = isOverridden ? overrides : [...overrides, inFile ?? '0'];
  const height = heights.find((value) => Number(value) !== 0);
  if (height === undefined) {
    const doubt = findDoubt(home, commands);
    return doubt === null ? null : toUnknown(doubt);
  }
  if (height.includes('$')) return toUnknown('the unit gives it an unknown value');
  return {
    state: 'on',
    sentence: `${key} is ${height}: as a standby, the node finds the holder's signatures and exits.`,
    fix: overrides.includes(height)
      ? `Remove the flag or variable that sets ${key}, then restart the node.`
      : fix,
  };
};

export const checkDoubleSignHeight = ({
  launch,
  home,
}: Pick<LayoutContext, 'launch' | 'home'>): ClientSetting => {
  const starts = launch.running.some(startsNode) ? [launch.next, launch.running] : [launch.next];
  const results = starts.flatMap((commands) => checkStart(commands, home) ?? []);
  const enabled = results.find(({ state }) => state === 'on');
  if (enabled) return enabled;
  const [gap] = launch.gaps;
  if (gap) return { ...toUnknown(gap.cause), fix: gap.fix };
  return results[0] ?? { state: 'off', sentence: `${key} is 0.`, fix };
};
