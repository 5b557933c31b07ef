import { isMap } from 'yaml';
import { registry } from '../../../chains/registries/chains.ts';
import { canonicalJson } from '../../../core/canonical.ts';
import { checkValidator } from '../../../core/config/check.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { hasId } from '../../../core/config/draft.ts';
import { custodyFields, toMonitored } from '../../../core/config/monitored.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import { toPreparedConfig } from '../../../adapters/aws/stores/monitored-records.ts';
import { parseDraftText } from '../../io/validators-text.ts';
import type { Context } from '../../operations/context.ts';
import { writeAtomically } from '../../io/files.ts';
import { findEntryIndex, parseYamlDocument, readValidatorsText } from '../../io/yaml.ts';
import type { NodeEntry } from '../../operations/nodes/entries.ts';

/** The parts of `baton node remove` for a validator that is not enrolled. */

/**
 * True if nothing shows that Baton ever gave this node a key. A restored table may have lost the
 * lease, so the installer decides again from the node's own state.
 */
export const hasNeverHadKey = async (
  { records, lease, members }: Context,
  { config: { id }, node }: NodeEntry,
): Promise<boolean> => {
  if ((await records.readConfig(id)) ?? (await records.past.retirement(id))) return false;
  if ((await lease.read(id)) ?? (await members.read(id, node.id))) return false;
  const report = hasId(node) ? await records.readReport(id, node.id) : undefined;
  if (!report) return true;
  return !report.signing && report.floor === 0 && !report.armedTerm && !report.relinquished;
};

/** A change of one prepared validator's record. */
export interface PreparedRemoval {
  readonly before: ValidatorConfig;
  readonly storedHash: string;
  /** Null if no node is left. */
  readonly after: ValidatorConfig | null;
}

/**
 * @param entries nodes of this validator.
 * @returns null unless it is prepared with one of them.
 * @throws BatonError StillInUse, or ConfigInvalid if the remaining nodes do not satisfy the policy.
 */
export const planPreparedRemoval = async (
  { records }: Context,
  validator: ValidatorId,
  entries: readonly NodeEntry[],
): Promise<PreparedRemoval | null> => {
  if (await records.readConfig(validator)) return null;
  const stored = await records.monitored.read(validator);
  const before = toPreparedConfig(stored);
  if (!stored || !before) return null;
  const nodes = before.nodes.filter(({ id }) => !entries.some(({ node }) => node.id === id));
  if (nodes.length === before.nodes.length) return null;
  const removal = { before, storedHash: stored.hash };
  if (nodes.length === 0) return { ...removal, after: null };
  if (!nodes.some(({ name }) => name === before.holder)) {
    throw new BatonError(
      'StillInUse',
      `${validator}/${before.holder} signs with its own key, and the other nodes are to be its standbys`,
      {
        fix: `To remove them all: baton node remove --all --validator ${validator}. If another node signs now, make it the holder in the file, then: baton apply validators.yaml --prepare`,
      },
    );
  }
  return { ...removal, after: checkValidator({ ...before, nodes }, registry) };
};

/** @throws BatonError PlanChanged, also if the validator has been enrolled since the plan. */
export const writePreparedRemoval = async (
  { records, clock }: Context,
  { before, storedHash, after }: PreparedRemoval,
): Promise<void> => {
  const options = { over: storedHash, atMs: clock.epochMs() };
  const isWritten =
    !(await records.readConfig(before.id)) &&
    (await records.monitored.write(after ?? toMonitored(before), options));
  if (isWritten) return;
  throw new BatonError(
    'PlanChanged',
    `someone else changed or enrolled ${before.id} in the meantime; none of its nodes was removed`,
    { fix: `baton doctor ${before.id}` },
  );
};

const describeOthers = (text: string, file: string, validator: ValidatorId): string => {
  const { validators, monitored = [] } = parseDraftText(text, file);
  return canonicalJson([...validators, ...monitored.filter(({ id }) => id !== validator)]);
};

/**
 * Turns the validator's entry into one without nodes.
 * @returns false if an operator must do it by hand, because other validators share parts of it.
 */
export const dropAllNodes = async (file: string, validator: ValidatorId): Promise<boolean> => {
  const text = await readValidatorsText(file);
  const document = parseYamlDocument(text, file);
  const entry = document.getIn(['validators', findEntryIndex(text, file, validator)], true);
  if (!isMap(entry)) return false;
  for (const field of custodyFields) entry.delete(field);
  const { validators, monitored = [] } = parseDraftText(text, file);
  const others = canonicalJson([...validators.filter(({ id }) => id !== validator), ...monitored]);
  let after: string;
  try {
    after = document.toString({ lineWidth: 0 });
    if (describeOthers(after, file, validator) !== others) return false;
  } catch (error) {
    logFailure(`Taking the nodes of ${validator} out of ${file}`, error);
    return false;
  }
  await writeAtomically(after, file, { exactly: text });
  return true;
};
