import { Document, isSeq } from 'yaml';
import { canonicalJson } from '../../../core/canonical.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { getEndpointId, listVantageWarnings } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatList } from '../../../core/format.ts';
import { readOptionalText, writeAtomically } from '../../io/files.ts';
import { parseYaml, parseYamlDocument, readYaml } from '../../io/yaml.ts';
import type { Entry } from './discover.ts';
import { toUniqueName } from './endpoint.ts';
import { parseFleet } from './fleet.ts';

/** `--save`: creates validators.yaml, or adds to it. What it already holds never changes. */

const header =
  ' Baton only watches a validator that has no nodes. To protect one, run: baton protect ID';

const addEntries = (text: string | undefined, entries: readonly Entry[], file: string): string => {
  const document =
    text === undefined
      ? new Document({ version: 1, validators: [] })
      : parseYamlDocument(text, file);
  if (text === undefined) document.commentBefore = header;
  const list = document.get('validators');
  // Each entry gets its own copy of the vantages instead of an alias, so it can be edited alone.
  if (isSeq(list)) for (const entry of entries) list.add(document.createNode(entry));
  return document.toString({ lineWidth: 0 });
};

export interface Saved {
  /** All validators of the file. */
  readonly fleet: MonitoredConfig[];
  readonly notes: readonly string[];
}

const describeKnown = (entry: Entry, known: MonitoredConfig, file: string): string => {
  const ids = known.vantages.map(({ url }) => getEndpointId(url));
  const hasAll = entry.vantages.every(({ url }) => ids.includes(getEndpointId(url)));
  return `${file} already has ${known.id}.${hasAll ? '' : ' To change its vantages, edit the file.'}`;
};

const save = async (entries: readonly Entry[], file: string): Promise<Saved> => {
  const text = await readOptionalText(file);
  const before = text === undefined ? [] : readYaml(text, file, parseFleet);
  const added: Entry[] = [];
  const notes: string[] = [];
  for (const entry of entries) {
    const known = before.find(({ chain }) => canonicalJson(chain) === canonicalJson(entry.chain));
    const taken = [...before, ...added].map(({ id }) => id);
    if (known) notes.push(describeKnown(entry, known, file));
    else added.push({ ...entry, id: toUniqueName(entry.id, taken, entry.id) });
  }
  if (added.length === 0) return { fleet: before, notes };

  const edited = addEntries(text, added, file);
  const fleet = parseFleet(parseYaml(edited, file));
  const isIntact = canonicalJson(fleet.slice(0, before.length)) === canonicalJson(before);
  if (!isIntact || fleet.length !== before.length + added.length) {
    const message = `${file} is structured so that an addition would also change something else`;
    throw new BatonError('ConfigInvalid', message, { fix: 'Save to another file: --save FILE' });
  }
  const hasSecret = added.some((entry) => listVantageWarnings(entry).length > 0);
  await writeAtomically(edited, file, { exactly: text ?? null }, hasSecret ? 0o600 : 0o644);
  notes.push(`Saved ${formatList(added.map(({ id }) => id))}. Next time, run: baton watch ${file}`);
  return { fleet, notes };
};

/** @throws BatonError if the file is invalid or cannot be written. It is then unchanged. */
export const saveEntries = (entries: readonly Entry[], file: string): Promise<Saved> =>
  save(entries, file).catch((cause: unknown) => {
    if (!(cause instanceof BatonError) || cause.field !== '--out') throw cause;
    const fix = 'Name a file that you can write: --save FILE';
    throw new BatonError(cause.code, cause.message, { cause, field: '--save', fix });
  });
