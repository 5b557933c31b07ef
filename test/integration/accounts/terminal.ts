import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';

export interface Typing {
  /**
   * The line to type at a prompt; undefined while the text is no prompt. With it the command runs
   * at a terminal.
   */
  readonly answer?: (lastLine: string) => string | undefined;
  /** The command is killed once this holds. */
  readonly killWhen?: () => boolean;
}

/** Runs one line of shell as a person would. */
export const typeIn = async (
  shell: { cwd: string; env: NodeJS.ProcessEnv },
  line: string,
  { answer, killWhen }: Typing = {},
) => {
  const child = answer
    ? spawn('script', ['-qec', `stty cols 400; ${line}`, '/dev/null'], shell)
    : spawn('sh', ['-c', `exec ${line} 2>&1 </dev/null`], shell);
  let [said, answeredAt] = ['', 0];
  child.stdin.on('error', () => undefined);
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    said += stripVTControlCharacters(text);
    const lineAt = said.lastIndexOf('\n') + 1;
    const typed = lineAt >= answeredAt ? answer?.(said.slice(lineAt)) : undefined;
    if (typed === undefined) return;
    answeredAt = said.length;
    child.stdin.write(`${typed}\n`);
  });
  const untilMs = Date.now() + 300_000;
  const watching = setInterval(
    () => (killWhen?.() || Date.now() > untilMs) && child.kill('SIGKILL'),
    20,
  );
  await once(child, 'close');
  clearInterval(watching);
  return { code: child.exitCode, said };
};
