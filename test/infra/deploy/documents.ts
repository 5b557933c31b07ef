import { checkParameters, getScript, type SsmDocument } from '../../../local/aws/ssm.ts';
import { documentExamples } from './document-examples.ts';
import { finding, type Finding } from './finding.ts';

/**
 * Checks on SSM documents beyond their schema (local/aws/ssm.ts). The SSM agent runs a document as
 * root, and does not report how it interpreted it.
 */

/** Characters with a special meaning to a shell, a path, JSON or the SSM agent. */
const metacharacters = [...' \t\n\r;&|<>$`"\'\\()*?[]{}!#~%^=,:@/+'];

const matchesPattern = (pattern: string, value: string): boolean => new RegExp(pattern).test(value);

const patternFindings = (at: string, name: string, pattern: string): Finding[] => {
  if (!/^\^.*\$$/.test(pattern) || /(^|[^\\])\|/.test(pattern)) {
    return [finding('PatternNotAnchored', at, `${pattern} must be ^…$, without alternatives`)];
  }
  const values = documentExamples[name]?.valid ?? [];
  const spliced = (value: string, item: string): string[] => [
    item + value,
    value + item,
    value.slice(0, 1) + item + value.slice(1),
  ];
  // Also try it in place of a character: with an exact length, an added character would be rejected
  // for the length alone.
  const swapped = (value: string, item: string): string[] =>
    [...value].map((_, index) => value.slice(0, index) + item + value.slice(index + 1));
  const through = metacharacters.filter((metacharacter) =>
    values.some((value) =>
      [...spliced(value, metacharacter), ...swapped(value.slice(0, 40), metacharacter)].some(
        (made) => matchesPattern(pattern, made),
      ),
    ),
  );
  return through.length === 0
    ? []
    : [
        finding(
          'PatternAllowsMetacharacter',
          at,
          `${pattern} lets through ${JSON.stringify(through.join(''))}`,
        ),
      ];
};

const exampleFindings = (at: string, name: string, pattern: string): Finding[] => {
  const examples = documentExamples[name];
  if (!examples || examples.valid.length < 3 || examples.invalid.length < 5) {
    return [
      finding(
        'ExampleMissing',
        at,
        'give it 3 valid and 5 invalid values in test/infra/deploy/document-examples.ts',
      ),
    ];
  }
  return [
    ...examples.valid
      .filter((value) => !matchesPattern(pattern, value))
      .map((value) => finding('ExampleRefused', at, `${JSON.stringify(value)} is valid`)),
    ...examples.invalid
      .filter((value) => matchesPattern(pattern, value))
      .map((value) => finding('ExampleTaken', at, `${JSON.stringify(value)} is not valid`)),
  ];
};

/** The script without comments, empty lines, and the shebang. */
const listCommands = (script: string): string[] =>
  script
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'));

const scriptFindings = (name: string, document: SsmDocument): Finding[] => {
  const script = getScript(document);
  const parameters = Object.keys(document.parameters);
  const commands = listCommands(script);
  const read = new Set([...script.matchAll(/\$\{?SSM_(\w+)/g)].map(([, item]) => item ?? ''));
  const required = commands.find((line) => line.startsWith(': "${SSM_')) ?? '';
  const found: Finding[] = [];
  if (/\{\{/.test(JSON.stringify(document))) {
    found.push(
      finding(
        'ParameterSpliced',
        name,
        'read it from the environment: {{ x }} is put into the shell as it is',
      ),
    );
  }
  for (const item of read) {
    if (!parameters.includes(item)) {
      found.push(
        finding('ParameterUndefined', `${name}.${item}`, 'the document does not declare it'),
      );
    }
  }
  for (const parameter of parameters) {
    if (!read.has(parameter)) {
      found.push(finding('ParameterUnused', `${name}.${parameter}`, 'the script does not read it'));
    }
    if (!required.includes(`"\${SSM_${parameter}:?}"`)) {
      found.push(
        finding(
          'ParameterNotRequired',
          `${name}.${parameter}`,
          'an agent without ENV_VAR leaves it unset: refuse that first',
        ),
      );
    }
  }
  if (!/^set -eu/.test(commands[0] ?? '')) {
    found.push(finding('ScriptNotStrict', name, 'begin with set -eu'));
  }
  return [...found, ...proofFindings(name, commands)];
};

/**
 * The only line that reports success must be the last one, after the checks that it vouches for.
 */
const proofFindings = (name: string, commands: readonly string[]): Finding[] => {
  const yes = commands.flatMap((line, index) => (line.includes('"ok":true') ? [index] : []));
  const [only = -1] = yes;
  const start = `printf '{"baton":"${name}"`;
  // The arguments of the last printf may be on a line of their own.
  const last = commands.findLastIndex((line) => line.startsWith('printf '));
  const found: Finding[] = [];
  if (
    yes.length !== 1 ||
    only !== last ||
    !(commands[only] ?? '').startsWith(start) ||
    !(commands[only] ?? '').includes('"ok":true}\\n')
  ) {
    found.push(finding('ProofNotLast', name, `end with one line: ${start} … "ok":true}`));
  }
  if (!commands.slice(0, Math.max(only, 0)).some((line) => line.includes('|| refuse '))) {
    found.push(finding('ProofUnverified', name, 'verify before reporting success'));
  }
  return found;
};

/**
 * A document's header comment tells the operator what will run, and the minimum agent version that
 * supports ENV_VAR.
 */
export const headerFindings = (name: string, text: string): Finding[] => {
  const head = /^(#[^\n]*\n)+/.exec(text)?.[0] ?? '';
  return [`# Baton · ${name}\n`, 'Runs as root on: Linux', 'Minimum agent version: 3.3.2746.0']
    .filter((phrase) => !head.includes(phrase))
    .map((phrase) => finding('HeadIncomplete', name, `its first comment says: ${phrase.trim()}`));
};

export const documentFindings = (name: string, document: SsmDocument): Finding[] => [
  ...Object.entries(document.parameters).flatMap(([parameter, { allowedPattern }]) => {
    const at = `${name}.${parameter}`;
    return [
      ...patternFindings(at, parameter, allowedPattern),
      ...exampleFindings(at, parameter, allowedPattern),
    ];
  }),
  ...scriptFindings(name, document),
];

/**
 * Validates every example as SendCommand would, and counts them.
 * @throws ServiceError or CheckFailed if an example has the wrong result.
 */
export const countExamples = (document: SsmDocument): number =>
  Object.keys(document.parameters).reduce((count, name) => {
    const { valid = [], invalid = [] } = documentExamples[name] ?? {};
    const given = Object.fromEntries(
      Object.keys(document.parameters).map((key) => [key, [documentExamples[key]?.valid[0] ?? '']]),
    );
    for (const value of valid) checkParameters(document, { ...given, [name]: [value] });
    for (const value of invalid) {
      let taken = true;
      try {
        checkParameters(document, { ...given, [name]: [value] });
      } catch {
        taken = false;
      }
      if (taken) throw new Error(`${name} takes ${JSON.stringify(value)}`);
    }
    return count + valid.length + invalid.length;
  }, 0);
