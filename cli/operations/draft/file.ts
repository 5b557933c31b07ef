import { Document, isMap, isNode, isSeq, visit, type YAMLMap } from 'yaml';
import { registry } from '../../../chains/registries/chains.ts';
import { canonicalJson } from '../../../core/canonical.ts';
import { isRecord } from '../../../core/config/chain-rules.ts';
import type { ValidatorConfig, ValidatorsFile } from '../../../core/config/config.ts';
import { FieldError } from '../../../core/config/field-error.ts';
import { parseDraftFile } from '../../../core/config/validators-file.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseDraftText } from '../../io/validators-text.ts';
import { findEntryIndex, parseYamlDocument, parseYaml } from '../../io/yaml.ts';
import type { InitAnswers } from './answers.ts';
import { withAttestation, type PolicyDraft } from './attestation.ts';
import { withOutagePolicy } from './outage-policy.ts';
import { withPowerOn } from './power-on.ts';

/** Builds the text of validators.yaml from the answers. */

const header =
  ' One file for the whole fleet (docs/reference/validators.md). `baton plan` previews a change, and `baton apply` stores it.';
const fieldComments: Readonly<Record<string, string>> = {
  holder: ' the node that signs today; Baton reads this only until the validator is enrolled',
  nodes: ' machines that could sign',
  vantages: ' endpoints that observe the chain, independent of the nodes',
  policy: ' who approves a move, and what proves that the old node cannot sign',
};
const format = { lineWidth: 0 } as const;

const formatWithComments = (document: Document): string => {
  document.commentBefore = header;
  const validator = document.getIn(['validators', 0], true) as
    { items?: { key: { value?: unknown; commentBefore?: string | null } }[] } | undefined;
  for (const { key } of validator?.items ?? []) {
    const comment = fieldComments[String(key.value)];
    if (comment !== undefined) key.commentBefore = comment;
  }
  return document.toString(format);
};

type Answered = Readonly<Record<string, unknown>>;

const withProposals = (validator: Answered): Answered => withPowerOn(withOutagePolicy(validator));

export interface Draft {
  readonly text: string;
  readonly file: ValidatorsFile;
}

const toDraft = (text: string, file: string): Draft => ({
  text,
  file: parseDraftFile(parseYaml(text, file), registry),
});

/** Creates a file with only this validator. @throws BatonError as `apply` would. */
export const createDraft = (answers: InitAnswers, file: string): Draft => {
  if (!('validator' in answers)) {
    throw new BatonError('InputInvalid', 'a node can only be added to an existing file', {
      field: '--add',
      fix: 'Run the command again with --add.',
    });
  }
  return toDraft(
    formatWithComments(
      new Document({ version: 1, validators: [withProposals(answers.validator)] }),
    ),
    file,
  );
};

const addNode = (
  document: Document,
  { validator, ...node }: Extract<InitAnswers, { node: unknown }>['node'],
  { file, index }: { readonly file: ValidatorsFile; readonly index: number },
): void => {
  if (index < 0) {
    throw new FieldError('ValidatorUnknown', `${validator} is not in the file`, {
      path: ['node', 'validator'],
      field: 'node.validator',
      fix: `Name one of these: ${file.validators.map(({ id }) => id).join(', ')}`.slice(0, 300),
    });
  }
  document.addIn(['validators', index, 'nodes'], document.createNode(node));
};

const isSame = (left: unknown, right: unknown): boolean =>
  canonicalJson([left ?? null]) === canonicalJson([right ?? null]);

/** Gives each alias of this node its own copy. */
const detachAliases = (document: Document, node: unknown): void => {
  if (!isNode(node) || node.anchor === undefined) return;
  visit(document, {
    Alias: (_, alias) =>
      alias.resolve(document) === node ? document.createNode(node.toJS(document)) : undefined,
  });
};

/** Changes only what differs, so that the comments inside a section stay. */
const updateMap = (document: Document, map: YAMLMap, before: Answered, after: Answered): void => {
  for (const field of Object.keys(before)) if (!(field in after)) map.delete(field);
  for (const [field, value] of Object.entries(after)) {
    const old = before[field];
    if (isSame(old, value)) continue;
    // Other validators may share a section through its anchor, and must keep it.
    detachAliases(document, map.get(field, true));
    const node = map.get(field, true);
    const isExtended =
      Array.isArray(old) && Array.isArray(value) && isSame(old, value.slice(0, old.length));
    if (isMap(node) && isRecord(old) && isRecord(value)) updateMap(document, node, old, value);
    else if (isSeq(node) && isExtended) {
      for (const item of value.slice(old.length)) node.add(document.createNode(item));
    } else map.set(field, typeof value === 'object' ? document.createNode(value) : value);
  }
};

/** Completes the entry of a validator without nodes. Fields that the answers omit stay. */
const addFirstNodes = (document: Document, answers: InitAnswers, index: number): void => {
  const entry = document.getIn(['validators', index], true);
  if (!isMap(entry)) return;
  const before = entry.toJS(document) as Answered;
  const added =
    'node' in answers
      ? { holder: answers.node.name, nodes: [{ ...answers.node, validator: undefined }] }
      : answers.validator;
  updateMap(document, entry, before, withProposals({ ...before, ...added }));
};

const acceptAttestation = (document: Document, config: ValidatorConfig, index: number): void => {
  const entry = document.getIn(['validators', index], true);
  if (!isMap(entry)) return;
  const before = entry.toJS(document) as { readonly policy?: PolicyDraft };
  const policy = withAttestation(before.policy, config.policy);
  updateMap(document, entry, before, { ...before, policy });
};

/**
 * Adds one validator or node to the file, or gives nodes to a validator that has none. Comments are kept, and nothing else changes.
 * @throws BatonError as `apply` would.
 */
export const addToDraft = (text: string, answers: InitAnswers, file: string): Draft => {
  const before = parseDraftText(text, file);
  const document = parseYamlDocument(text, file);
  const target = 'node' in answers ? answers.node.validator : String(answers.validator['id']);
  const index = findEntryIndex(text, file, target);
  if (before.monitored?.some(({ id }) => id === target)) addFirstNodes(document, answers, index);
  else if ('node' in answers) addNode(document, answers.node, { file: before, index });
  else if (isSeq(document.get('validators'))) {
    document.addIn(['validators'], document.createNode(withProposals(answers.validator)));
  }
  const added = toDraft(document.toString(format), file);
  const attesting =
    'node' in answers && answers.attest === true
      ? added.file.validators.find(({ id }) => id === target)
      : undefined;
  if (attesting) acceptAttestation(document, attesting, index);
  const after = attesting ? toDraft(document.toString(format), file) : added;
  const isUnchanged = (old: ValidatorConfig): boolean => {
    const { id } = old;
    const now = after.file.validators.find((config) => config.id === id);
    const withoutAddition =
      'node' in answers && answers.node.validator === id && now
        ? { ...now, nodes: now.nodes.slice(0, -1), policy: (attesting ?? now).policy }
        : now;
    return canonicalJson(old) === canonicalJson(withoutAddition);
  };
  const listWatched = ({ monitored = [] }: ValidatorsFile): unknown =>
    monitored.filter(({ id }) => id !== target && before.monitored?.some((old) => old.id === id));
  const isWatchedUnchanged = isSame(listWatched(before), listWatched(after.file));
  if (before.validators.every(isUnchanged) && isWatchedUnchanged) return after;
  throw new BatonError(
    'ConfigInvalid',
    `${file} cannot be edited safely, because the edit would also change another entry`,
    { fix: 'Add it by hand.' },
  );
};
