import type { ValidatorConfig } from '../../../core/config/config.ts';
import { pluralize } from '../../../core/format.ts';
import type { KeyFiles } from '../../../core/guard/key-files.ts';
import { formatHandOver } from '../../../core/failover/readiness/own-key.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Context } from '../context.ts';
import { diagnose, diagnoseUnobserved, fail, ok, type Diagnosis, type Finding } from './finding.ts';
import { observe } from './read.ts';

/**
 * Checks what each node's guard found when it searched for the validator's key. Doctor cannot open
 * a recovery copy, so it never advises deleting a key file.
 */

const readMs = durationMs(10_000);

interface Subject {
  readonly config: ValidatorConfig;
  readonly isPrepared: boolean;
}

type Role = KeyFiles['files'][number]['role'];

const listPaths = ({ files }: KeyFiles, role: Role): string =>
  files
    .filter((file) => file.role === role)
    .map(({ path }) => path)
    .join(', ');

const describeSearch = (found: KeyFiles, name: string): Diagnosis => {
  const { searched, isComplete, failure = 'it reached its limit' } = found;
  const next = `Check ${name} and its backups yourself.`;
  if (searched.length === 0) {
    return diagnose('unchecked', 'Baton cannot search this node for copies of the key.', next);
  }
  const where = searched.join(', ');
  if (!isComplete) {
    return diagnose(
      'unchecked',
      `The search in ${where} may have missed a copy: ${failure}.`,
      next,
    );
  }
  if (listPaths(found, 'possible') !== '') {
    return diagnose('unchecked', `Baton cannot tell which keys some files in ${where} hold.`, next);
  }
  return ok(
    `No other copy of the key is in ${where}. Archives and other folders were not searched.`,
  );
};

const describeInventory = (
  { config, isPrepared }: Subject,
  name: string,
  found: KeyFiles,
): Diagnosis => {
  const { inventory } = found;
  if (inventory === undefined) {
    const message = 'Its guard is too old to check whether the validator has its own key.';
    return diagnose('unchecked', message, `baton upgrade ${config.id}`);
  }
  if (inventory.state === 'unknown' && inventory.isForeign) {
    return fail(
      `Baton neither starts nor restarts its validator, because ${inventory.cause}.`,
      `On ${name}: ${inventory.fix}`,
    );
  }
  if (inventory.state === 'unknown') {
    const message = `It is unknown whether its validator has its own key (${inventory.cause}).`;
    // It blocks an enrolment, but no failover.
    return diagnose(isPrepared ? 'unknown' : 'warn', message, `On ${name}: ${inventory.fix}`);
  }
  if (inventory.state === 'none') return ok('Its validator has no key of its own.');
  const loaded = listPaths(found, 'loaded');
  const message = `Its validator has its own key${loaded === '' ? '' : `: ${loaded}`}.`;
  if (isPrepared && name === config.holder) return ok(message);
  return fail(
    `${message} No node gets the key meanwhile, because two could sign.`,
    `On ${name}: ${formatHandOver(config.id, found)}`,
  );
};

/** @returns findings by check: `key-copies` for files that no command of Baton removes. */
export const diagnoseKeyFiles = (
  subject: Subject,
  name: string,
  found: KeyFiles,
): [check: string, diagnosis: Diagnosis][] => {
  const { config, isPrepared } = subject;
  const results: [string, Diagnosis][] = [];
  const moveAway = `Move them from ${name} to offline storage.`;
  const moveWhen = (condition: string): string =>
    `Leave them until ${condition}. Then move them from ${name} to offline storage.`;
  const add = (check: string, role: Role, text: string, next: string): void => {
    const paths = listPaths(found, role);
    const more =
      found.omitted && role !== 'kept'
        ? ` The report omits ${pluralize(found.omitted, 'further key file')}.`
        : '';
    if (paths !== '') results.push([check, diagnose('warn', `${text}: ${paths}.${more}`, next)]);
  };
  if (found.handOver === 'pending' && name !== config.holder) {
    const command = formatHandOver(config.id, found);
    const loaded = listPaths(found, 'loaded');
    const cause = loaded === '' ? 'is not bound to its guard' : `loads the key from ${loaded}`;
    const next = `If it is the node that signs, make it the holder. Otherwise, on ${name}: ${command}`;
    results.push(['hand-over', fail(`It is not the holder, but its validator ${cause}.`, next)]);
  }
  results.push(['key-inventory', describeInventory(subject, name, found)]);
  const onceSealed = moveWhen('the key is sealed and its recovery copy opens');
  const onceSigning = moveWhen('the validator signs through Baton');
  const forCopies = isPrepared ? onceSealed : moveAway;
  // Until the hand-over, the validator or its remote signer may sign with such a file.
  const forPossible = isPrepared ? onceSigning : moveAway;
  add('key-copies', 'copy', 'Copies of the key, any of which could sign', forCopies);
  add('key-files', 'possible', 'Key files that may hold this key or another', forPossible);
  add('key-files', 'kept', 'Key files that the hand-over kept', onceSigning);
  if (listPaths(found, 'copy') === '' || !found.isComplete)
    results.push(['key-search', describeSearch(found, name)]);
  return results;
};

/** A guard of an earlier release reports nothing, and gets no finding. */
export const checkKeyFiles = async (
  { records, clock }: Pick<Context, 'records' | 'clock'>,
  { config, isPrepared }: Subject,
): Promise<Finding[]> => {
  const signal = clock.timeout(readMs);
  const findings = config.nodes.map(async (node): Promise<Finding[]> => {
    const subject = { validator: config.id, node: node.name };
    const observed = await observe(records.readKeyFiles(config.id, node.id, signal));
    if (!('value' in observed)) {
      const diagnosis = diagnoseUnobserved(observed, `baton status ${config.id}`);
      return [{ check: 'key-search', ...subject, ...diagnosis }];
    }
    const diagnoses = observed.value
      ? diagnoseKeyFiles({ config, isPrepared }, node.name, observed.value)
      : [];
    return diagnoses.map(([check, diagnosis]) => ({ check, ...subject, ...diagnosis }));
  });
  return (await Promise.all(findings)).flat();
};
