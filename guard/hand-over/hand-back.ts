import { existsSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { decodeText } from '../../adapters/os/text-file.ts';
import { parseNode } from '../../chains/cometbft/config.ts';
import { findVoteAbove, holdsKey } from '../../chains/cometbft/hand-over.ts';
import type { NodeHome } from '../../chains/cometbft/node-home.ts';
import { reportsDistress } from '../../core/compat/legacy-text.ts';
import { BatonError } from '../../core/errors.ts';
import { isEnded, type Lease } from '../../core/safety/lease.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  formatDuty,
  getHeight,
  maxWatermark,
  type Watermark,
} from '../../core/safety/watermark.ts';
import { readHighestTerm } from '../term-file.ts';
import * as cometbft from './cometbft.ts';
import { readOwned } from '../../adapters/os/owned-files.ts';
import { restoreKeyFile } from './files.ts';
import {
  getGuardUnit,
  refuse,
  removeDropIn,
  type HandOptions,
  type NodeMachine,
} from './machine.ts';
import { readMarker, removeMarker, writeMarker } from './marker.ts';
import {
  getKeptFolder,
  isReversible,
  listKeptFiles,
  readRecord,
  writeRecord,
  type HandOverRecord,
} from './record.ts';

/**
 * `install.sh --hand-back`: the validator on this node signs with a plain key file again.
 *
 *     check ──▶ stop ──▶ report OwnKey ──▶ read the lease again ──▶ restore ──▶ start
 *
 * The node first publishes that it has its own key, and then reads the lease. Baton does the
 * reverse: it writes the lease, and releases no key while the holder reports OwnKey. So at least one
 * of them sees the other. Only the holder may hand back, and an enrolment may name no other holder
 * than the node that kept the key, so two machines cannot both do it.
 */

const requestMs = durationMs(5_000);
const pollMs = durationMs(500);
const maxPolls = 120;

/** @returns why this node may not sign on its own, or null. */
const checkLease = ({ config }: NodeMachine, lease: Lease | undefined): BatonError | null => {
  const { validator, node, paths } = config;
  if (lease === undefined) {
    const term = readHighestTerm(paths.stateDir);
    if (term > 0) {
      return refuse(
        `this node has seen term ${term}, but the table has no lease, so another node may hold the key`,
        'If the table was replaced, follow docs/runbooks/TableUnsafe.md. Otherwise go back by hand: docs/operations/retire.md.',
      );
    }
    const record = readRecord(paths.stateDir);
    if (record?.wasGuarded === true) {
      return refuse(
        'this node did not sign with the key file that the hand-over found',
        'Run this on the machine that did, or go back by hand: docs/operations/retire.md.',
      );
    }
    // With the marker, the hand-over was interrupted.
    return isReversible(record) || readMarker(paths.stateDir) !== null
      ? null
      : refuse(
          'no hand-over has kept a key on this node',
          'Run this on the machine that signed before the hand-over.',
        );
  }
  if (!isEnded(lease)) {
    return refuse(
      `the lease of ${validator} can still give the key to a node (term ${lease.term}, ${lease.phase})`,
      `End it, which stops the signing: baton retire ${validator} --stop`,
    );
  }
  if (lease.holder === node) return null;
  return refuse(
    `${lease.holder} held the key last, and only that node may take it back`,
    'Run this there. If that machine is lost, follow docs/operations/retire.md.',
  );
};

/** Undoes a fence, which masks both units and moves the validator's own unit file aside. */
const unmask = async ({ config, systemctl, unitFolder }: NodeMachine): Promise<void> => {
  await systemctl('unmask', getGuardUnit(config), config.unit);
  const file = join(unitFolder, config.unit);
  if (existsSync(`${file}.fenced`) && !existsSync(file)) renameSync(`${file}.fenced`, file);
  await systemctl('daemon-reload');
};

const waitForOwnKeyReport = async (machine: NodeMachine, before?: string): Promise<void> => {
  for (let poll = 0; poll < maxPolls; poll += 1) {
    const report = await machine.readReport().catch(logAndReturn('Reading the report', undefined));
    if (report?.writer !== before && reportsDistress(report, 'OwnKey')) return;
    await machine.clock.sleep(pollMs);
  }
  throw new BatonError('SetupFailed', 'the guard does not report, so the key was not restored', {
    fix: `See journalctl -u ${getGuardUnit(machine.config)}, then run this again.`,
  });
};

/** Takes the guard out of service, and confirms that no lease came in between. */
const leaveLease = async (machine: NodeMachine): Promise<void> => {
  const { config, systemctl } = machine;
  const { stateDir } = config.paths;
  const guard = getGuardUnit(config);
  const before = (await machine.readReport())?.writer;
  const hadMarker = readMarker(stateDir) !== null;
  await machine.stopValidator();
  await systemctl('stop', guard);
  writeMarker(stateDir, 'handed-back');
  await systemctl('start', guard);
  await waitForOwnKeyReport(machine, before);
  const refusal = checkLease(machine, await machine.readLease());
  if (refusal === null) return;
  // After an interrupted run the key may already be back, so only a hand-over may undo that.
  if (hadMarker) throw refusal;
  removeMarker(stateDir);
  await systemctl('restart', guard);
  if (config.chain.kind === 'cometbft') await systemctl('start', '--no-block', config.unit);
  throw refusal;
};

interface CometbftPlan {
  readonly home: NodeHome;
  /** Null if the node returns to its remote signer. */
  readonly key: Buffer | null;
  /** Covers what other nodes have signed. */
  readonly signed: Watermark | null;
}

const findKey = (machine: NodeMachine, home: NodeHome, options: HandOptions): Buffer | null => {
  const { chain, paths, validator } = machine.config;
  const record = readRecord(paths.stateDir);
  // A key file beside a remote signer was not in use, and its sign state is old.
  if (options.keyFiles.length === 0 && (record?.signerAddress ?? '') !== '') return null;
  const [file] = [...options.keyFiles, ...listKeptFiles(record).map(({ kept }) => kept)];
  if (file === undefined) {
    if (cometbft.hasKeyFile(machine, home)) return readOwned(home.keyFile).bytes;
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
const requireNoOtherSigner = async (machine: NodeMachine, lease?: Lease): Promise<void> => {
  const own = cometbft.readGuardWatermark(machine);
  const last = maxWatermark(own, lease?.evidence?.watermark ?? null);
  if (last === null || readMarker(machine.config.paths.stateDir) !== null) return;
  const node = parseNode(machine.config.chain);
  const height = await findVoteAbove(node, getHeight(last), machine.clock.timeout(requestMs)).catch(
    logAndReturn('Searching the chain for another signer', null),
  );
  if (height === null) return;
  throw refuse(
    `block ${height} has a vote of this key that this node did not sign`,
    'Find that signer. Two signers are slashed.',
  );
};

const planCometbft = async (
  machine: NodeMachine,
  lease: Lease | undefined,
  options: HandOptions,
): Promise<CometbftPlan> => {
  const { paths, validator } = machine.config;
  const home = await cometbft.requireHome(
    machine,
    options.home ?? readRecord(paths.stateDir)?.home,
  );
  if (home.isOverridden) {
    throw refuse(
      `${machine.config.unit} sets priv_validator_laddr itself`,
      'Move that setting to config.toml, then run systemctl daemon-reload and restart the node.',
    );
  }
  const exported = options.state === undefined ? null : cometbft.readSignState(options.state);
  if (exported === null && lease) {
    throw refuse(
      '--state is missing',
      `Write it with baton export-state ${validator} --format cometbft, and copy it to this machine.`,
    );
  }
  if (!lease && options.keyFiles.length > 0) {
    throw refuse(
      'only the key that the hand-over kept on this node can be restored',
      'Leave out --key-file.',
    );
  }
  const key = findKey(machine, home, options);
  if (key !== null) await cometbft.requireOwnFolders(machine, home);
  await requireNoOtherSigner(machine, lease);
  // The exported file may be old, and a holder that never opened has not stored its lease's floor.
  const known = [lease?.watermark ?? null, lease?.evidence?.watermark ?? null];
  return { home, key, signed: known.reduce(maxWatermark, exported) };
};

/** @returns true if the unit can start as it is. */
const restoreFiles = ({ config, print }: NodeMachine, record: HandOverRecord): boolean => {
  const kept = listKeptFiles(record);
  // If a path was taken twice, its first file is the original.
  for (const file of kept.toReversed()) restoreKeyFile(file.path, readFileSync(file.kept), file);
  if (kept.length > 0) print(`Restored ${kept.map(({ path }) => path).join(', ')}.`);
  return kept.length > 0 && config.chain.kind === 'systemd';
};

/** The state first, then the key, and last the setting that makes the node load them. */
const restoreCometbft = (
  machine: NodeMachine,
  { home, key, signed }: CometbftPlan,
  record: HandOverRecord,
): void => {
  if (key === null) {
    restoreFiles(machine, record);
    cometbft.setSignerAddress(home, record.signerAddress ?? '');
    machine.print(`The node listens on ${record.signerAddress ?? ''} again. Start that signer.`);
    const last = cometbft.readGuardWatermark(machine);
    if (last) machine.print(`Its state must be at least ${formatDuty(last)}: baton export-state.`);
    return;
  }
  const last = cometbft.restoreSignState(machine, home, signed);
  const { uid, gid } = statSync(dirname(home.stateFile));
  restoreKeyFile(home.keyFile, key, { uid, gid, mode: 0o600 });
  cometbft.setSignerAddress(home, '');
  machine.print(`Restored ${home.keyFile}${last ? `, above ${formatDuty(last)}` : ''}.`);
};

export const handBack = async (machine: NodeMachine, options: HandOptions): Promise<void> => {
  const { config, systemctl, print } = machine;
  const { validator, unit, paths } = config;
  const found = readRecord(paths.stateDir);
  if (found === null && readMarker(paths.stateDir) !== null) {
    print(`${unit} has its own key. There is nothing to hand back.`);
    return;
  }
  if (config.custody === 'gate') {
    throw refuse('with custody gate no lease shows who signs', 'Follow docs/operations/retire.md.');
  }
  const isCometbft = config.chain.kind === 'cometbft';
  if (!isCometbft && (options.keyFiles[0] ?? options.state ?? options.home) !== undefined) {
    throw refuse('--key-file, --state and --home are only for CometBFT', 'Leave them out.');
  }
  const lease = await machine.readLease();
  const refusal = checkLease(machine, lease);
  if (refusal) throw refusal;
  await unmask(machine);
  const plan = isCometbft ? await planCometbft(machine, lease, options) : null;
  const record = found ?? { wasRunning: true, wasEnabled: false, files: [] };
  writeRecord(paths.stateDir, record);
  await leaveLease(machine);
  if (plan) restoreCometbft(machine, plan, record);
  // After a lease, the daemon's own record may lack what other nodes have signed.
  const canStart = plan !== null || (restoreFiles(machine, record) && lease === undefined);
  removeDropIn(machine, 'baton.conf');
  removeDropIn(machine, 'baton-socket.conf');
  await systemctl('daemon-reload');
  if (canStart && record.wasEnabled) await systemctl('enable', unit);
  const starts = canStart && (record.wasRunning || lease !== undefined);
  if (starts) await systemctl('start', '--no-block', unit);
  const { companions = [] } = config;
  for (const companion of starts ? companions : []) {
    await systemctl('start', '--no-block', companion).catch(() => {
      print(`Warning: ${companion} does not start. See: systemctl status ${companion}`);
    });
  }
  // The record goes first: without it, a second run changes nothing.
  rmSync(join(getKeptFolder(paths.stateDir), 'record.json'));
  rmSync(getKeptFolder(paths.stateDir), { recursive: true });
  print(`Handed back: ${unit} no longer depends on its guard${starts ? ', and is starting' : ''}.`);
  if (!canStart) {
    print('Give it its key and its own settings again, and a sign state that covers every duty.');
  }
  if (!starts) print(`Then: sudo systemctl enable --now ${unit}`);
  if (companions.length > 0) {
    print(
      `The guard no longer starts its companions: sudo systemctl enable --now ${companions.join(' ')}`,
    );
  }
  if (lease) print(`Next: baton node remove --all --validator ${validator}`);
};
