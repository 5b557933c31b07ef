import type { CommandUnknownOpts, Option } from 'commander';
import { toExitCode } from '../../../cli/shared/exit-codes.ts';
import { examples } from '../../../cli/program/examples.ts';
import {
  errorCodes,
  errorReasons,
  type ErrorCode,
  type ErrorReason,
} from '../../../core/errors.ts';

/** Renders docs/reference/cli.md from the program's command definitions. `npm run schema` writes it. */

const toSentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;

/** Only `--help` shows the lines of a description after the first. */
const formatOption = ({
  flags,
  description,
  mandatory,
  defaultValue,
  argChoices,
}: Option): string => {
  const parts = [`- \`${flags}\`: ${description.split('\n')[0] ?? ''}.`];
  if (argChoices) parts.push(`Values: ${argChoices.map((choice) => `\`${choice}\``).join(', ')}.`);
  if (typeof defaultValue === 'string') parts.push(`Default: \`${defaultValue}\`.`);
  if (mandatory) parts.push('Required.');
  return parts.join(' ');
};

const isYes = ({ long }: Option): boolean => long === '--yes';

const formatOptions = (command: CommandUnknownOpts): string[] => {
  const items = command.options
    .filter((option) => !option.hidden && !isYes(option))
    .map(formatOption);
  return items.length === 0 ? [] : ['', ...items];
};

const formatExamples = (command: CommandUnknownOpts): string[] => {
  const lines = examples[command.name()] ?? [];
  return lines.length === 0 ? [] : ['', '```sh', ...lines, '```'];
};

const formatSection = (command: CommandUnknownOpts): string => {
  const usage = command.usage().replace('[options]', '').trim();
  const heading = `baton ${command.name()} ${usage}`.trim();
  const yes = command.options.some(isYes) ? ' Accepts `--yes`.' : '';
  return [
    `### \`${heading}\``,
    '',
    `${toSentence(command.description())}${yes}`,
    ...formatOptions(command),
    ...formatExamples(command),
  ].join('\n');
};

/** The exit codes that follow the commands in `baton --help`. */
const extractExitCodes = (help: string): string[] =>
  [...help.matchAll(/^ {2}(\d+) {2}(.+)$/gm)].map(([, code, about]) => `| ${code} | ${about} |`);

type Describe = (name: ErrorCode | ErrorReason) => string;

const formatFailures = (describe: Describe): string[] =>
  [...new Set(errorCodes.map(toExitCode))]
    .sort((a, b) => a - b)
    .flatMap((exitCode) => [
      `### Exit code ${exitCode}`,
      '',
      ...errorCodes
        .filter((code) => toExitCode(code) === exitCode)
        .map((code) => `- \`${code}\`: ${describe(code)}`),
      '',
    ]);

/** @param help what `baton --help` prints. */
export const renderCliPage = (
  program: CommandUnknownOpts,
  help: string,
  describe: Describe,
): string =>
  [
    '# The command line',
    '',
    'Run `baton COMMAND`, or `npm run baton -- COMMAND` in a checkout.',
    '[cli.schema.json](../cli.schema.json) describes what `--json` prints.',
    'For completion, add `eval "$(baton completion bash)"` to `~/.bashrc`.',
    '',
    'Where a command accepts `--yes`, that option skips the confirmation. Every command accepts these options:',
    ...formatOptions(program),
    '',
    'Baton reads the outputs of its stack from CloudFormation.',
    '`--stack` takes precedence, then the variables below, then `BATON_STACK`, then the stack `baton`.',
    'The variables work without CloudFormation, so keep them at hand for an outage.',
    '',
    '| Variable | Needed for | Stack output |',
    '|---|---|---|',
    '| `BATON_TABLE`, `BATON_KMS_KEY`, `BATON_STATE_MACHINE` | every command that calls AWS | `NextCommand` |',
    '| `BATON_TOPIC` | `doctor` | `NextCommand` |',
    '| `BATON_APPROVALS_URL` | requests and answers, which you sign with your own AWS credentials | `ApprovalsUrl` |',
    '',
    '## Commands',
    '',
    ...program.commands.flatMap((command) => [formatSection(command), '']),
    '## Exit codes',
    '',
    '| Code | Meaning |',
    '|---|---|',
    ...extractExitCodes(help),
    '',
    '## Failures',
    '',
    'Each failure has a stable code, a message and a next step. With `--json` they are in `error`. New versions add codes but never rename them.',
    '',
    ...formatFailures(describe),
    '### Reasons',
    '',
    'Where one code covers several situations, `error.reason` tells them apart. It does not affect the exit code.',
    '',
    ...errorReasons.map((reason) => `- \`${reason}\`: ${describe(reason)}`),
    '',
  ].join('\n');
