import type { NodeConfig, ValidatorConfig } from '../../core/config/config.ts';
import { formatInstallerCommand, type KeyFiles } from '../../core/guard/key-files.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Context } from '../shared/context.ts';
import { diagnose, diagnoseUnobserved, fail, ok, type Diagnosis, type Finding } from './finding.ts';
import { observe } from './read.ts';

/** Checks what each node's guard found when it searched for the validator's key. */

const readMs = durationMs(10_000);

type Role = KeyFiles['files'][number]['role'];

const listPaths = ({ files }: KeyFiles, role: Role): string =>
  files
    .filter((file) => file.role === role)
    .map(({ path }) => path)
    .join(', ');

const describeSearch = ({ searched, isComplete }: KeyFiles, name: string): Diagnosis => {
  const next = `Check ${name} and its backups yourself.`;
  if (searched.length === 0) {
    return diagnose('unchecked', 'Baton cannot search this node for copies of the key.', next);
  }
  const where = `No other copy of the key is in ${searched.join(', ')}`;
  return isComplete
    ? ok(`${where}. Archives and other folders were not searched.`)
    : diagnose('unchecked', `${where}, but the search reached its limit before it finished.`, next);
};

/** @returns findings by check: `key-copies` for files that no command of Baton removes. */
export const diagnoseKeyFiles = (
  config: ValidatorConfig,
  { name }: NodeConfig,
  found: KeyFiles,
): [check: string, diagnosis: Diagnosis][] => {
  const results: [string, Diagnosis][] = [];
  const moveAway = `Keep one copy offline, and remove these from ${name}.`;
  const add = (check: string, role: Role, text: string, next: string): void => {
    const paths = listPaths(found, role);
    if (paths !== '') results.push([check, diagnose('warn', `${text}: ${paths}.`, next)]);
  };
  if (found.handOver === 'pending' && name !== config.holder) {
    const command = formatInstallerCommand({ validator: config.id, ...found }, '--hand-over');
    const loaded = listPaths(found, 'loaded');
    const cause = loaded === '' ? 'is not bound to its guard' : `loads the key from ${loaded}`;
    const next = `If it is the node that signs, make it the holder. Otherwise, on ${name}: ${command}`;
    results.push(['hand-over', fail(`It is not the holder, but its validator ${cause}.`, next)]);
  }
  add('key-copies', 'copy', 'Copies of the key, any of which could sign', moveAway);
  add('key-files', 'possible', 'Key files that may hold this key', moveAway);
  const deleteKept = `Once the validator signs and the recovery copy is stored offline, on ${name}: sudo shred -u FILE`;
  add('key-files', 'kept', 'The hand-over kept the key', deleteKept);
  if (listPaths(found, 'copy') === '') results.push(['key-search', describeSearch(found, name)]);
  return results;
};

/** A guard of an earlier release reports nothing, and gets no finding. */
export const checkKeyFiles = async (
  { records, clock }: Pick<Context, 'records' | 'clock'>,
  config: ValidatorConfig,
): Promise<Finding[]> => {
  const signal = clock.timeout(readMs);
  const findings = config.nodes.map(async (node): Promise<Finding[]> => {
    const subject = { validator: config.id, node: node.name };
    const observed = await observe(records.readKeyFiles(config.id, node.id, signal));
    if (!('value' in observed)) {
      const diagnosis = diagnoseUnobserved(observed, `baton status ${config.id}`);
      return [{ check: 'key-search', ...subject, ...diagnosis }];
    }
    const diagnoses = observed.value ? diagnoseKeyFiles(config, node, observed.value) : [];
    return diagnoses.map(([check, diagnosis]) => ({ check, ...subject, ...diagnosis }));
  });
  return (await Promise.all(findings)).flat();
};
