import { join } from 'node:path';
import { z } from 'zod';
import {
  extractCommands,
  documents,
  read,
  splitShellWords,
} from '../../repo/docs/extract-commands.ts';
import { finding, type Finding } from './finding.ts';
import type { Tools } from './tools.ts';

/**
 * Validates the `aws` and `sam` commands in the docs against botocore's models and sam's own
 * options.
 */

const verdictSchema = z.object({
  words: z.array(z.string()),
  mentioned: z.boolean(),
  wrong: z.string(),
});

/** One invalid command of each kind, to prove that the check can fail. */
const planted = [
  ['aws', 'sns', 'publsh', '--topic-arn', 'x'],
  ['aws', 'ssm', 'put-parameter', '--name', 'x', '--type', 'Secret', '--value', 'x'],
  ['aws', 'dynamodb', 'wait', 'table-exist', '--table-name', 'x'],
  ['sam', 'deploy', '--stak-name', 'x'],
];

interface CommandLine {
  readonly words: readonly string[];
  /** The command appears inside prose, where required options may be omitted. */
  readonly mentioned: boolean;
}
const toKey = ({ words, mentioned }: CommandLine): string => JSON.stringify({ words, mentioned });

/** Maps each command to the page that contains it. */
const findDocumentedCommands = (): Map<string, string> => {
  const found = new Map<string, string>();
  for (const document of documents) {
    for (const { line, mentioned } of extractCommands(
      read(document),
      /`((?:aws|sam) [a-z][^`]*)`/g,
    )) {
      const words = splitShellWords(line.replace(/\s+[#|].*$/, ''));
      if (['aws', 'sam'].includes(words[0] ?? '') && words.length > 1) {
        found.set(toKey({ words, mentioned }), document);
      }
    }
  }
  return found;
};

export const commandFindings = async (
  tools: Tools,
): Promise<{ findings: Finding[]; commands: number }> => {
  const commands = findDocumentedCommands();
  const lines = [...commands.keys(), ...planted.map((words) => toKey({ words, mentioned: false }))];
  const { code, stdout, output } = await tools.runWith(
    `${lines.join('\n')}\n`,
    'python',
    join(import.meta.dirname, 'typed_commands.py'),
  );
  if (code !== 0) {
    return { findings: [finding('CheckBroken', 'typed_commands.py', output)], commands: 0 };
  }
  const wrong = stdout
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => verdictSchema.parse(JSON.parse(line)));
  const findings = wrong.flatMap((item) => {
    const document = commands.get(toKey(item));
    return document === undefined
      ? []
      : [finding('WrongCommand', `${document}: ${item.words.slice(0, 4).join(' ')}`, item.wrong)];
  });
  const caught = new Set(wrong.map(toKey));
  const missed = planted.filter((words) => !caught.has(toKey({ words, mentioned: false })));
  return {
    findings: [
      ...findings,
      ...missed.map((words) => finding('CheckBroken', words.join(' '), 'was not found wrong')),
    ],
    commands: commands.size,
  };
};
