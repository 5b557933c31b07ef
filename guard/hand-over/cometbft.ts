import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isWithin } from '../../adapters/os/client-files.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import { readOwned, writeOwned } from '../../adapters/os/owned-files.ts';
import { decodeText } from '../../adapters/os/text-file.ts';
import { parseNode } from '../../chains/cometbft/config.ts';
import {
  hasKeyFile,
  holdsKey,
  requireHome,
  withOwnRpc,
} from '../../chains/cometbft/node/layout.ts';
import {
  findNodeHome,
  listNodeCommands,
  signerSetting,
  withSignerAddress,
  type NodeHome,
} from '../../chains/cometbft/node/node-home.ts';
import { findVoteAbove, readNodeStatus } from '../../chains/cometbft/node/node-status.ts';
import type { Invocation } from '../../chains/interface/node/launch.ts';
import { refuse } from '../../chains/interface/node/transfer.ts';
import { durationMs } from '../../core/safety/time.ts';
import { formatDuty, getHeight, maxWatermark } from '../../core/safety/watermark.ts';
import type { ClientSetup, WayBackInput } from './client-setup.ts';
import type { Inventory } from './inventory.ts';
import { isRunning, readGuardWatermark, writeDropIn, type NodeMachine } from './machine.ts';
import { readMarker } from '../state/marker.ts';
import { listKeptFiles, readRecord } from './record.ts';
import { putFile, resolveFolders } from './replace.ts';

/** A CometBFT node runs without its guard too. The hand-over points it at the guard's socket. */

const requestMs = durationMs(5_000);

const getSocketFolder = ({ config }: NodeMachine): string =>
  dirname(parseNode(config.chain).socket.replace('unix://', ''));

/** A runtime creates a missing folder for root. The sign state shows who the container's user is. */
const requireMountedFolder = (folder: string, { locate }: Invocation, home: NodeHome): void => {
  const { uid } = statSync(existsSync(home.stateFile) ? home.stateFile : home.folder);
  const isWritable = uid === 0 || statSync(folder, { throwIfNoEntry: false })?.uid === uid;
  if (isWritable && locate(folder) === folder) return;
  const command = `install -d -m 0750 -o ${uid} ${folder}`;
  throw refuse(
    `the node's container could not create its socket in ${folder}`,
    `Mount that folder at the same path, and run "${command}". For the next boot, add "ExecStartPre=+${command}" to the unit.`,
  );
};

const requireSocketFolder = async (machine: NodeMachine, { context }: Inventory): Promise<void> => {
  const folder = getSocketFolder(machine);
  const home = requireHome(context);
  const node = listNodeCommands(context.launch.next).find(
    (command) => findNodeHome([command], context.home)?.folder === home.folder,
  );
  if (node?.image) return requireMountedFolder(folder, node, home);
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

/** A folder in /run does not survive a reboot, so systemd must create it. */
const provideSocketFolder = (machine: NodeMachine): void => {
  const folder = getSocketFolder(machine);
  if (existsSync(folder) || dirname(folder) !== '/run') return;
  writeDropIn(machine, 'baton-socket.conf', `[Service]\nRuntimeDirectory=${basename(folder)}\n`);
};

/** The node's user can edit config.toml and make links, but must not choose where root writes. */
const requireOwnFolders = async (machine: NodeMachine, home: NodeHome): Promise<void> => {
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
  // A link stays, unless it leads to another user's file, which root must not edit for this one.
  const isOwn = owner.uid === statSync(dirname(home.configFile)).uid;
  const file = isOwn ? realpathSync(home.configFile) : home.configFile;
  writeOwned(file, withSignerAddress(bytes.toString('utf8'), address), owner);
};

/** Whether the node runs, and itself reports that it is no validator. */
export const isPlainFullNode = async (
  machine: NodeMachine,
  { state, context }: Inventory,
): Promise<boolean> => {
  const home = findNodeHome(context.launch.next, context.home);
  if (state !== 'none' || home?.signerAddress !== '' || hasKeyFile(context, home)) return false;
  if (!(await isRunning(machine, machine.config.unit))) return false;
  const node = withOwnRpc(context);
  const info = (await readNodeStatus(node, machine.clock.timeout(requestMs))).validator_info;
  return info?.voting_power === 0 && info.pub_key.value !== node.publicKey;
};

/** @returns null if the node returns to its remote signer. */
const findKey = (
  machine: NodeMachine,
  home: NodeHome,
  { record, lease, options }: WayBackInput,
): Buffer | null => {
  const { chain, validator } = machine.config;
  if (!lease && options.keyFiles.length > 0) {
    throw refuse(
      'only the key that the hand-over kept on this node can be restored',
      'Leave out --key-file.',
    );
  }
  // A key file beside a remote signer was not in use, and its sign state is old.
  if (options.keyFiles.length === 0 && (record.signerAddress ?? '') !== '') return null;
  const [file] = [...options.keyFiles, ...listKeptFiles(record).map(({ kept }) => kept)];
  if (file === undefined) {
    if (hasKeyFile(machine, home)) return readOwned(home.keyFile).bytes;
    // The interrupted hand-over of a standby had no key to move.
    if (!lease && record.plan?.paths.length === 0) return null;
    throw refuse(
      'this node has no copy of the key',
      `Open the recovery copy (age -d -i IDENTITY ${validator}.key.age), and give it to --key-file.`,
    );
  }
  const text = existsSync(file) ? decodeText(readFileSync(file)) : '';
  if (text.includes('"priv_key"') && holdsKey(text, parseNode(chain).publicKey)) {
    return Buffer.from(text);
  }
  throw refuse(`${file} is not the priv_validator_key.json of ${validator}`, 'Correct --key-file.');
};

/** The lease cannot show that its key has since been enrolled under another id. The chain can. */
const requireNoOtherSigner = async (
  machine: NodeMachine,
  { inventory, lease }: WayBackInput,
): Promise<void> => {
  const last = maxWatermark(readGuardWatermark(machine), lease?.evidence?.watermark ?? null);
  if (last === null || readMarker(machine.config.paths.stateDir) !== null) return;
  const node = withOwnRpc(inventory.context);
  const height = await findVoteAbove(node, getHeight(last), machine.clock.timeout(requestMs)).catch(
    logAndReturn('Searching the chain for another signer', null),
  );
  if (height === null) return;
  throw refuse(
    `block ${height} has a vote of this key that this node did not sign`,
    'Find that signer. Two signers are slashed.',
  );
};

const returnToSigner = (machine: NodeMachine, home: NodeHome, address = ''): void => {
  setSignerAddress(home, address);
  if (address === '') return;
  machine.print(`The node listens on ${address} again. Start that signer.`);
  const last = readGuardWatermark(machine);
  if (last) machine.print(`Its state must be at least ${formatDuty(last)}: baton export-state.`);
};

const isConnected: ClientSetup['isConnected'] = ({ config }, { context }) =>
  requireHome(context).signerAddress === config.chain['socket'] &&
  readMarker(config.paths.stateDir) === null;

export const cometbftSetup: ClientSetup = {
  isBound: false,
  isConnected,

  completeChain: ({ context }) => {
    try {
      return withOwnRpc(context);
    } catch (error) {
      logFailure("Reading the node's RPC address", error);
      return context.config.chain;
    }
  },

  plan: async (machine, inventory) => {
    const home = requireHome(inventory.context);
    const wasGuarded = isConnected(machine, inventory);
    if (!wasGuarded) await requireSocketFolder(machine, inventory);
    readOwned(home.configFile);
    const namesGuard = home.signerAddress === machine.config.chain['socket'];
    return { home: home.folder, signerAddress: namesGuard ? '' : home.signerAddress, wasGuarded };
  },

  connect: async (machine, { context }, { signerAddress }) => {
    const home = requireHome(context);
    const { socket } = parseNode(machine.config.chain);
    provideSocketFolder(machine);
    writeDropIn(machine, 'baton.conf', machine.readDropIn());
    setSignerAddress(home, socket);
    await machine.systemctl('daemon-reload');
    machine.print(`Set ${signerSetting} = "${socket}" in ${home.configFile}.`);
    if (!signerAddress) return;
    machine.print(
      `Warning: stop and disable the signer that dialled ${signerAddress}. It still has the key, and can sign for any other node.`,
    );
  },

  planWayBack: async (machine, input) => {
    const { unit, paths } = machine.config;
    const { inventory, record } = input;
    const home = requireHome(inventory.context);
    if (home.isOverridden) {
      throw refuse(
        `${unit} sets ${signerSetting} itself`,
        'Move that setting to config.toml, then run systemctl daemon-reload and restart the node.',
      );
    }
    const key = findKey(machine, home, input);
    await requireOwnFolders(machine, home);
    await requireNoOtherSigner(machine, input);
    if (key === null) return () => returnToSigner(machine, home, record.signerAddress);
    return () => {
      if (!hasKeyFile(machine, home)) {
        const { uid, gid } = statSync(dirname(home.stateFile));
        const owner = record.files[0] ?? { uid, gid, mode: 0o600 };
        putFile(paths.stateDir, { ...owner, path: resolveFolders(home.keyFile) }, key);
        machine.print(`Restored ${home.keyFile}.`);
      }
      setSignerAddress(home, '');
    };
  },
};
