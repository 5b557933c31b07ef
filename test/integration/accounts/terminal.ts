import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';

export interface Typing {
  /**
   * Returns the line to type at a prompt, or undefined if the text is not a prompt. If this is set,
   * the command runs in a pseudo-terminal.
   */
  readonly answer?: (lastLine: string) => string | undefined;
  /** Receives all output so far, whenever there is more. */
  readonly onOutput?: (transcript: string) => void;
  /** The command is killed when this returns true. */
  readonly killWhen?: () => boolean;
  /** The command is killed after this time; five minutes by default. */
  readonly limitMs?: number;
}

/** What to type at the prompts that start with each key. */
export type Answers = Readonly<Record<string, string>>;

/** Other prompts are confirmed, or get their default. @param asked collects every prompt. */
export const answerPrompt = (
  line: string,
  answers: Answers,
  asked: string[] = [],
): string | undefined => {
  if (!/[:?\]] $/.test(line)) return undefined;
  asked.push(line);
  const known = Object.entries(answers).find(([start]) => line.trimStart().startsWith(start));
  return known?.[1] ?? (line.includes('[y/N]') ? 'y' : '');
};

/** Runs one shell command as an operator would. */
export const runInShell = async (
  shell: { cwd: string; env: NodeJS.ProcessEnv },
  line: string,
  { answer, onOutput, killWhen, limitMs = 300_000 }: Typing = {},
) => {
  const child = answer
    ? spawn('script', ['-qec', `stty cols 400; ${line}`, '/dev/null'], shell)
    : spawn('sh', ['-c', `exec ${line} 2>&1 </dev/null`], shell);
  let transcript = '';
  let answeredAt = 0;
  child.stdin.on('error', () => undefined);
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    transcript += stripVTControlCharacters(text);
    onOutput?.(transcript);
    const lineAt = transcript.lastIndexOf('\n') + 1;
    // A prompt overwrites the notice that a slow command is working.
    const shownAt = Math.max(lineAt, transcript.lastIndexOf('\r') + 1);
    const typed = lineAt >= answeredAt ? answer?.(transcript.slice(shownAt)) : undefined;
    if (typed === undefined) return;
    answeredAt = transcript.length;
    child.stdin.write(`${typed}\n`);
  });
  const untilMs = Date.now() + limitMs;
  const watching = setInterval(
    () => (killWhen?.() || Date.now() > untilMs) && child.kill('SIGKILL'),
    20,
  );
  await once(child, 'close');
  clearInterval(watching);
  return { code: child.exitCode, said: transcript };
};
