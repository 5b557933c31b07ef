import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { decodeText } from '../../adapters/os/text-file.ts';
import { clientCheck } from '../../chains/cometbft/client-check.ts';
import { parseNode } from '../../chains/cometbft/config.ts';
import { holdsKey } from '../../chains/cometbft/hand-over.ts';
import {
  findNodeHome,
  signerSetting,
  withSignerAddress,
  type NodeHome,
} from '../../chains/cometbft/node-home.ts';
import { OwnVote } from '../../chains/cometbft/own-vote.ts';
import { fromSignState, signStateFormats } from '../../chains/cometbft/sign-state.ts';
import { StateFile } from '../../chains/watermark-file.ts';
import { covers, maxWatermark, type Watermark } from '../../core/safety/watermark.ts';
import { isWithin } from '../machine-facts.ts';
import { readOwned, writeOwned, writePrivate } from '../../adapters/os/owned-files.ts';
import { refuse, writeDropIn, type NodeMachine } from './machine.ts';
import { getKeptFolder, readRecord } from './record.ts';

/** The steps of the hand-over and the hand-back that edit a CometBFT node's own files. */

const openWatermark = ({ config }: NodeMachine): StateFile =>
  new StateFile(join(config.paths.stateDir, 'watermark.json'));

const getKeptState = ({ config }: NodeMachine): string =>
  join(getKeptFolder(config.paths.stateDir), 'priv_validator_state.json');

export const readSignState = (file: string): Watermark =>
  fromSignState(decodeText(readFileSync(file)));

export const requireHome = async (machine: NodeMachine, given?: string): Promise<NodeHome> => {
  const home = findNodeHome(await machine.launch(), given);
  if (home) return home;
  throw refuse(
    given === undefined
      ? `${machine.config.unit} does not show where its config/config.toml is`
      : `${given} has no config/config.toml`,
    "Run this again with --home DIR, the node's home folder on this machine.",
  );
};

export const hasKeyFile = ({ config }: NodeMachine, home: NodeHome): boolean =>
  existsSync(home.keyFile) &&
  holdsKey(decodeText(readOwned(home.keyFile).bytes), parseNode(config.chain).publicKey);

const getSocketFolder = ({ config }: NodeMachine): string =>
  dirname(parseNode(config.chain).socket.replace('unix://', ''));

const requireSocketFolder = async (machine: NodeMachine): Promise<void> => {
  const folder = getSocketFolder(machine);
  const user = await machine.property(machine.config.unit, 'User');
  const uid = await machine.findUid(user);
  const isUsable = existsSync(folder)
    ? uid === 0 || statSync(folder).uid === uid || (statSync(folder).mode & 0o020) !== 0
    : dirname(folder) === '/run';
  if (isUsable) return;
  throw refuse(
    `the node could not create its socket in ${folder}`,
    `install -d -m 0750 -o ${user || 'root'} ${folder}`,
  );
};

/** Refuses whatever would keep the node from starting with the guard as its signer. */
export const checkNode = async (machine: NodeMachine, home: NodeHome): Promise<void> => {
  const { unit, chain } = machine.config;
  const { socket } = parseNode(chain);
  if (home.isOverridden && home.signerAddress !== socket) {
    throw refuse(
      `${unit} sets ${signerSetting} itself, so config.toml has no effect`,
      `Move that setting to ${home.configFile}, and restart the node once. Then run this again.`,
    );
  }
  const launch = await machine.launch();
  const setting = clientCheck.setting?.({
    ...launch,
    args: [...launch.args, '--home', home.folder],
  });
  if (setting?.state === 'on') throw refuse(setting.sentence.replace(/\.$/, ''), setting.fix);
  await requireSocketFolder(machine);
  readOwned(home.configFile);
  if (!hasKeyFile(machine, home) || home.signerAddress !== '') return;
  try {
    readSignState(home.stateFile);
  } catch (cause) {
    throw refuse(
      `the node's sign state ${home.stateFile} cannot be read (${(cause as Error).message})`,
      'Check priv_validator_state_file in config.toml.',
    );
  }
};

/**
 * Raises the guard's watermark to the last vote of the stopped signer, which the chain may never
 * show. Call it before the key is moved: a node that finds no key resets its state file.
 */
export const carrySignState = (
  machine: NodeMachine,
  home: NodeHome,
  given: string | undefined,
): Watermark | null => {
  let last = given === undefined ? null : readSignState(given);
  if (hasKeyFile(machine, home) && existsSync(home.stateFile)) {
    const { bytes } = readOwned(home.stateFile);
    last = maxWatermark(last, fromSignState(decodeText(bytes)));
    writePrivate(getKeptState(machine), bytes);
  }
  if (last === null) return null;
  const { stateDir } = machine.config.paths;
  const state = openWatermark(machine);
  const stored = state.loadPossiblyStale()?.watermark;
  if (!stored || !covers(stored, last)) new OwnVote({ stateDir, state }).adopt(last);
  return last;
};

/** The node's user can edit config.toml and make links, but must not choose where root writes. */
export const requireOwnFolders = async (machine: NodeMachine, home: NodeHome): Promise<void> => {
  const { unit, paths } = machine.config;
  const uid = await machine.findUid(await machine.property(unit, 'User'));
  if (uid === 0) return;
  const taken = readRecord(paths.stateDir)?.files.map(({ path }) => path) ?? [];
  for (const file of [home.keyFile, home.stateFile]) {
    const folder = realpathSync(dirname(file));
    const isOwn = statSync(folder).uid === uid || isWithin(folder, realpathSync(home.folder));
    if (isOwn || (file === home.keyFile && taken.includes(join(folder, basename(file))))) continue;
    throw refuse(
      `${folder} is outside the node's home, and does not belong to its user`,
      `Check that ${home.configFile} should name ${file}. If so, give that folder to the node's user.`,
    );
  }
};

export const setSignerAddress = (home: NodeHome, address: string): void => {
  const { bytes, ...owner } = readOwned(home.configFile);
  writeOwned(home.configFile, withSignerAddress(bytes.toString('utf8'), address), owner);
};

/** A folder in /run does not survive a reboot, so systemd must create it. */
export const provideSocketFolder = (machine: NodeMachine): void => {
  const folder = getSocketFolder(machine);
  if (existsSync(folder) || dirname(folder) !== '/run') return;
  writeDropIn(machine, 'baton-socket.conf', `[Service]\nRuntimeDirectory=${basename(folder)}\n`);
};

/** The guard's own last vote, or the one that it took over. */
export const readGuardWatermark = (machine: NodeMachine): Watermark | null =>
  openWatermark(machine).loadPossiblyStale()?.watermark ?? null;

/**
 * Writes a state that covers every known vote. The file from before the hand-over is preferred,
 * because it lets the node repeat its last vote.
 */
export const restoreSignState = (
  machine: NodeMachine,
  home: NodeHome,
  signed: Watermark | null,
): Watermark | null => {
  const current = existsSync(home.stateFile) ? readSignState(home.stateFile) : null;
  const keptFile = getKeptState(machine);
  const kept = existsSync(keptFile) ? readSignState(keptFile) : null;
  const last = [kept, signed, readGuardWatermark(machine)].reduce(maxWatermark, current);
  if (last === null || (current && covers(current, last))) return last;
  const content =
    kept && covers(kept, last)
      ? readFileSync(keptFile)
      : `${JSON.stringify(signStateFormats['cometbft']?.(last), null, 2)}\n`;
  const { uid, gid } = statSync(dirname(home.stateFile));
  writeOwned(home.stateFile, content, { uid, gid, mode: 0o600 });
  return last;
};
