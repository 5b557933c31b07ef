import { reportsDistress } from '../../compat/legacy-text.ts';
import type { NodeConfig, ValidatorConfig } from '../../config/config.ts';
import { BatonError, type ErrorCode } from '../../errors.ts';
import type { NodeId } from '../../safety/ids.ts';
import type { NodeReport } from '../../safety/report.ts';
import { formatInstallerCommand, type KeyFiles } from '../../guard/key-files.ts';

/**
 * Whether a node can sign without its guard. No lease binds such a node, and a silent chain says
 * nothing about it: it signs again when its validator starts. So its last report counts, however old.
 */

/** `unbound`: it has no key of its own, but its unit does not depend on the guard yet. */
export type KeyState = 'own' | 'unknown' | 'unbound' | 'none';

type Report = Pick<NodeReport, 'distress'> | undefined;

export const getKeyState = (report: Report, files?: KeyFiles): KeyState => {
  const inventory = files?.inventory?.state;
  if (reportsDistress(report, 'OwnKey') || inventory === 'own') return 'own';
  if (reportsDistress(report, 'KeyUnknown') || inventory === 'unknown') return 'unknown';
  return reportsDistress(report, 'NotHandedOver') ? 'unbound' : 'none';
};

/** The guard only reports, and opens no gate until `install.sh --hand-over` has run. */
export const awaitsHandOver = (report: Report): boolean => getKeyState(report) !== 'none';

export interface NodeKeys {
  readonly node: NodeConfig;
  readonly report: Report;
  readonly files?: KeyFiles | undefined;
}

export interface KeyObstacle {
  readonly message: string;
  readonly fix: string;
}

export const formatHandOver = (validator: string, files: KeyFiles | undefined): string =>
  formatInstallerCommand({ validator, unit: files?.unit ?? 'NAME.service' }, '--hand-over');

/** For a node that has not handed over. */
export const describeKeyState = (
  validator: string,
  { node: { name }, report, files }: NodeKeys,
): KeyObstacle => {
  const subject = `the validator on ${validator}/${name}`;
  const fix = `On ${name}: ${formatHandOver(validator, files)}`;
  const state = getKeyState(report, files);
  if (state === 'own') return { message: `${subject} still has its own key`, fix };
  if (state !== 'unknown') return { message: `${subject} is not handed over to its guard`, fix };
  const message = `it is unknown whether ${subject} has its own key`;
  const inventory = files?.inventory;
  if (inventory?.state === 'unknown' && inventory.isForeign) {
    return {
      message: `${subject} has another key (${inventory.cause})`,
      fix: `On ${name}: ${inventory.fix}`,
    };
  }
  return inventory?.state === 'unknown'
    ? { message: `${message} (${inventory.cause})`, fix: `On ${name}: ${inventory.fix}` }
    : { message, fix: `${fix} --key-file PATH` };
};

/**
 * Why no node may get the key now, or null. A standby that is merely not handed over is no obstacle,
 * but a holder is: its guard does not control whatever signs there.
 */
export const findKeyObstacle = (
  validator: string,
  holder: NodeId | undefined,
  nodes: readonly NodeKeys[],
): KeyObstacle | null => {
  const found = nodes.find(
    ({ node, report, files }) =>
      getKeyState(report, files) === 'own' || (node.id === holder && awaitsHandOver(report)),
  );
  if (!found) return null;
  const { message, fix } = describeKeyState(validator, found);
  return {
    message: `${message}, so two nodes could sign`,
    fix: `${fix}   If that machine is gone: docs/operations/keys.md#a-lost-node-with-its-own-key`,
  };
};

export interface ReleaseFacts {
  readonly config: ValidatorConfig;
  readonly lease: { readonly holder: NodeId };
  readonly reports: readonly (NodeReport | undefined)[];
}

/** Reports are enough for the workflow, because a guard reports OwnKey whenever it finds one. */
export const findReleaseObstacle = ({ config, lease, reports }: ReleaseFacts): KeyObstacle | null =>
  findKeyObstacle(
    config.id,
    lease.holder,
    config.nodes.map((node) => ({
      node,
      report: reports.find((found) => found?.node === node.id),
    })),
  );

/**
 * Before a release, read the reports after the term was written. A hand-back reports first and then
 * reads the lease, so one sees the other.
 */
export const requireNoOwnKey = (facts: ReleaseFacts, code: ErrorCode): void => {
  const obstacle = findReleaseObstacle(facts);
  if (obstacle) throw new BatonError(code, obstacle.message, { fix: obstacle.fix });
};
