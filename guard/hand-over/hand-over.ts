import { existsSync, lstatSync, readdirSync, readlinkSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { parseNode } from '../../chains/cometbft/config.ts';
import { readNodeStatus } from '../../chains/cometbft/hand-over.ts';
import { findNodeHome, signerSetting, type NodeHome } from '../../chains/cometbft/node-home.ts';
import { getHandOverRules } from '../../chains/hand-overs.ts';
import { getChain } from '../../chains/registry.ts';
import { BatonError } from '../../core/errors.ts';
import { formatInstallerCommand } from '../../core/guard/key-files.ts';
import { durationMs } from '../../core/safety/time.ts';
import { formatDuty } from '../../core/safety/watermark.ts';
import * as cometbft from './cometbft.ts';
import { asFolderOwner, readOwned } from '../../adapters/os/owned-files.ts';
import { keepFiles } from './files.ts';
import { findLoadedKeys } from './key-search.ts';
import {
  getGuardUnit,
  isRunning,
  refuse,
  writeDropIn,
  type HandOptions,
  type NodeMachine,
} from './machine.ts';
import { readMarker, removeMarker, writeMarker } from './marker.ts';
import {
  getKeptFolder,
  listKeptFiles,
  readRecord,
  writeRecord,
  type HandOverRecord,
} from './record.ts';

/**
 * `install.sh --hand-over`: from now on the validator on this node signs only through its guard.
 *
 *     check ──▶ stop ──▶ carry the state ──▶ move the key ──▶ bind ──▶ remove the marker ──▶ start
 *
 * Until the marker is gone, the guard opens no gate and no enrolment passes. So an interruption
 * leaves at most one signer, and the same command continues.
 */

const requestMs = durationMs(5_000);

const requireReady = async (machine: NodeMachine, isResuming: boolean): Promise<void> => {
  const { config, property, readLease } = machine;
  const guard = getGuardUnit(config);
  for (const unit of [config.unit, guard]) {
    if ((await property(unit, 'LoadState')) === 'loaded') continue;
    throw refuse(`${unit} is masked or missing`, `baton status ${config.validator}`);
  }
  if (!isResuming && (await property(guard, 'ActiveState')) !== 'active') {
    throw refuse(`${guard} is not running`, `journalctl -u ${guard}`);
  }
  // The guard will need the table to get the key.
  await readLease();
};

/** The first run's record stays, because a later one finds the validator stopped. */
const beginRecord = async (machine: NodeMachine, home?: NodeHome): Promise<HandOverRecord> => {
  const { unit, paths, chain } = machine.config;
  const earlier = readRecord(paths.stateDir);
  const namesGuard = home?.signerAddress === chain['socket'];
  const address = namesGuard ? '' : home?.signerAddress;
  const wasGuarded = namesGuard && readMarker(paths.stateDir) === null;
  const record = earlier ?? {
    wasRunning: await isRunning(machine, unit),
    wasEnabled: (await machine.property(unit, 'UnitFileState')) === 'enabled',
    files: [],
    ...(home && { home: home.folder, signerAddress: address, wasGuarded }),
  };
  writeRecord(paths.stateDir, record);
  return record;
};

const stopSigning = async (machine: NodeMachine): Promise<void> => {
  const { config, print, systemctl } = machine;
  print(`Stopping ${config.unit}.`);
  await machine.stopValidator();
  await systemctl('stop', getGuardUnit(config));
};

const start = async (machine: NodeMachine): Promise<void> => {
  const { config, systemctl } = machine;
  await systemctl('daemon-reload');
  await systemctl('start', getGuardUnit(config));
  // The other guards start their node themselves.
  if (config.chain.kind === 'cometbft' || config.chain['mode'] === 'signer') {
    await systemctl('start', '--no-block', config.unit);
  }
};

const printResult = ({ config, print }: NodeMachine): void => {
  const { stateDir } = config.paths;
  print(`Handed over: ${config.unit} signs only through its guard.`);
  if (listKeptFiles(readRecord(stateDir)).length === 0) return;
  print(`The key file is kept in ${getKeptFolder(stateDir)}, where no validator loads it.`);
  print('Next: baton apply validators.yaml --wait enrols the validator, or is already doing so.');
  print(`To undo the hand-over: ${formatInstallerCommand(config, '--hand-back')}`);
};

/** A wrong home or a wrong `chain.publicKey` must not take a validator's signer away. */
const requireNoValidator = async (machine: NodeMachine, home: NodeHome): Promise<void> => {
  const node = parseNode(machine.config.chain);
  // A node that is down signs nothing, and gives no status.
  const status = await readNodeStatus(node, machine.clock.timeout(requestMs)).catch(() => null);
  const info = status?.validator_info;
  if (!info || (info.voting_power === 0 && info.pub_key.value !== node.publicKey)) return;
  throw refuse(
    `the node signs as ${info.pub_key.value}, but ${home.keyFile} does not hold the key ${node.publicKey}`,
    "Check chain.publicKey in the guard's file, or name the node's home with --home DIR.",
  );
};

const handOverCometbft = async (machine: NodeMachine, options: HandOptions): Promise<void> => {
  const { config, print } = machine;
  const { stateDir } = config.paths;
  const { socket } = parseNode(config.chain);
  const home = await cometbft.requireHome(machine, options.home ?? readRecord(stateDir)?.home);
  const hasKey = cometbft.hasKeyFile(machine, home);
  if (readMarker(stateDir) === null && !hasKey && home.signerAddress === socket) return;
  if (options.keyFiles.length > 0) {
    throw refuse('--key-file is not needed for CometBFT', 'Run this again without it.');
  }
  await cometbft.checkNode(machine, home);
  if (options.state !== undefined) cometbft.readSignState(options.state);
  const hasRemoteSigner = !['', socket].includes(home.signerAddress);
  if (!hasKey && home.signerAddress === '') await requireNoValidator(machine, home);
  const record = await beginRecord(machine, home);
  if (readMarker(stateDir) === null) writeMarker(stateDir, 'found');
  await stopSigning(machine);
  const last = cometbft.carrySignState(machine, home, options.state);
  if (last) print(`The guard signs nothing at or below its last vote: ${formatDuty(last)}.`);
  cometbft.provideSocketFolder(machine);
  writeDropIn(machine, 'baton.conf', machine.readDropIn());
  if (hasKey) keepFiles(stateDir, record, [home.keyFile]);
  cometbft.setSignerAddress(home, socket);
  print(`Set ${signerSetting} = "${socket}" in ${home.configFile}.`);
  removeMarker(stateDir);
  if (hasRemoteSigner) {
    print(
      `Warning: stop and disable the signer that dialled ${home.signerAddress}. It still has the key, and can sign for any other node.`,
    );
  }
};

const bindingProperties: Readonly<Record<string, RegExp>> = {
  Restart: /^no$/,
  KillMode: /^(control-group|mixed)$/,
  SendSIGKILL: /^yes$/,
  TimeoutStopUSec: /^2s$/,
};

/** Checks the effective values, as install.sh does, because another drop-in may override ours. */
const bind = async (machine: NodeMachine): Promise<void> => {
  const { config, systemctl, property } = machine;
  const { unit } = config;
  writeDropIn(machine, 'baton.conf', machine.readDropIn());
  await systemctl('daemon-reload');
  const guard = new RegExp(`(^| )${getGuardUnit(config)}( |$)`);
  const expected = { ...bindingProperties, BindsTo: guard, After: guard };
  for (const [name, pattern] of Object.entries(expected)) {
    const value = await property(unit, name);
    if (pattern.test(value)) continue;
    throw new BatonError('SetupFailed', `${name} of ${unit} is "${value}" despite baton.conf`, {
      fix: `Remove what overrides it (systemctl cat ${unit}), and run this again. The validator is stopped.`,
    });
  }
  if (getChain({ id: config.validator, chain: config.chain }).standbyRuns !== true) {
    await systemctl('disable', unit);
  }
};

const isLinkTo = (path: string, target: string): boolean =>
  lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true &&
  readlinkSync(path) === target;

const listFiles = (folder: string): string[] =>
  existsSync(folder)
    ? readdirSync(folder, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => join(entry.parentPath, entry.name))
    : [];

/** @returns the files to move. */
const checkUnit = async (machine: NodeMachine, options: HandOptions): Promise<string[]> => {
  const { config, property } = machine;
  const { unit, paths } = config;
  const launch = await machine.launch();
  const steps = getHandOverRules(config.chain).listMissingSteps(config, launch);
  for (const name of ['KillMode', 'SendSIGKILL']) {
    const value = await property(unit, name);
    if (!bindingProperties[name]?.test(value)) steps.push(`Remove ${name}=${value} from ${unit}.`);
  }
  const taken = readRecord(paths.stateDir)?.files.map(({ path }) => path) ?? [];
  const named = options.keyFiles.filter(
    (path) =>
      !isLinkTo(path, join(paths.keyDir, 'key')) && (existsSync(path) || !taken.includes(path)),
  );
  const settings = [...launch.configuredArgs, ...Object.values(launch.environment)];
  const usesKeyDir = settings.some((text) => text.includes(paths.keyDir));
  if (config.chain.kind === 'systemd' && named.length + taken.length === 0 && !usesKeyDir) {
    steps.push('Name the file from which the daemon loads its key: add --key-file PATH.');
  }
  if (steps.length > 0) {
    throw refuse(
      `${unit} is not ready for its guard`,
      `${steps.join(' ')} Do not restart it: run systemctl daemon-reload, then this command again.`,
    );
  }
  const wiped = getHandOverRules(config.chain).listWipedFolders?.(config) ?? [];
  const loaded = await findLoadedKeys(config, launch);
  const files = [...new Set([...named, ...loaded, ...wiped.flatMap(listFiles)])];
  for (const file of files) {
    if (!existsSync(file)) throw refuse(`${file} does not exist`, 'Correct --key-file.');
    readOwned(file).bytes.fill(0);
  }
  return files;
};

const handOverUnit = async (machine: NodeMachine, options: HandOptions): Promise<void> => {
  const { config, print } = machine;
  const { stateDir, keyDir } = config.paths;
  if (readMarker(stateDir) === null) return;
  if ((options.state ?? options.home) !== undefined) {
    throw refuse('--state and --home are only for CometBFT', 'Run this again without them.');
  }
  const files = await checkUnit(machine, options);
  const record = await beginRecord(machine);
  await stopSigning(machine);
  const [first, ...others] = new Set(
    keepFiles(stateDir, record, files).files.map(({ path }) => path),
  );
  const target = join(keyDir, 'key');
  if (config.chain.kind === 'systemd' && first !== undefined && others.length === 0) {
    if (!isLinkTo(first, target)) asFolderOwner(first, () => symlinkSync(target, first));
    print(`${first} is now a link to ${target}, where the guard puts the key.`);
  }
  await bind(machine);
  removeMarker(stateDir);
};

export const handOver = async (machine: NodeMachine, options: HandOptions): Promise<void> => {
  const { chain, paths } = machine.config;
  await requireReady(machine, readRecord(paths.stateDir) !== null);
  await (chain.kind === 'cometbft' ? handOverCometbft : handOverUnit)(machine, options);
  await start(machine);
  printResult(machine);
};

/**
 * For the installer: points a CometBFT node at its guard if the node itself reports that it is no
 * validator. Any other node is left alone.
 */
export const setUpStandby = async (machine: NodeMachine): Promise<void> => {
  const { config, clock } = machine;
  if (config.chain.kind !== 'cometbft') return;
  const node = parseNode(config.chain);
  const home = findNodeHome(await machine.launch());
  if (home?.signerAddress !== '' || cometbft.hasKeyFile(machine, home)) return;
  if (!(await isRunning(machine, config.unit))) return;
  const info = (await readNodeStatus(node, clock.timeout(requestMs))).validator_info;
  if (info?.voting_power !== 0 || info.pub_key.value === node.publicKey) return;
  await handOverCometbft(machine, { keyFiles: [] });
  await start(machine);
};
