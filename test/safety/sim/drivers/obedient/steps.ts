/** Finds the next steps in what Baton has printed, as a person reads it. */

export interface Step {
  /** What follows "next:": commands, instructions, or both. Empty for a line without that label. */
  readonly action: string;
  /** The action, and the lines that lead up to it. */
  readonly text: string;
}

/** Each of these ends a line's description, and begins its advice. */
const label =
  /(?:^\s*|\s{2,}|\.\s)(?:next(?:, [^:]+)?|then|after the stop|to let [\w ]+|only if [\w ]+):\s+(?=\S)|, run: /i;
const nodeLabel = /^\s*on [\w-]+:\s+(?=\S)/i;
const getIndent = (line: string): number => line.length - line.trimStart().length;

/** A page is one text. On a screen, a step belongs to the row above it. */
const findFirstLine = (lines: readonly string[], index: number): number => {
  const indent = getIndent(lines[index] ?? '');
  if (indent === 0) return 0;
  const row = lines.findLastIndex((line, at) => at < index && getIndent(line) < indent);
  return Math.max(0, row);
};

export const listSteps = (printed: string): Step[] => {
  const lines = printed.split('\n');
  return lines.flatMap((line, index) => {
    const found = label.exec(line) ?? nodeLabel.exec(line);
    if (!found) return [{ action: '', text: line }];
    const isOwnLine = found.index === 0;
    const text = lines.slice(isOwnLine ? findFirstLine(lines, index) : index, index + 1).join('\n');
    return [{ action: line.slice(found.index + found[0].length), text }];
  });
};

const program = /(?:baton|sudo|systemctl|journalctl|echo|aws|sam) /.source;
/** A command begins the action or a clause of it, and ends with that clause. */
const commandPattern = new RegExp(
  `(?:^|(?<=: |&& |\\b(?:[Rr]un|[Tt]ype|[Tt]hen) ))${program}(?:"[^"]*"|'[^']*'|(?! {2}| \\(| &&|[,;.](?: |$)| (?:again|and|at|first|for|on|or|to) ).)+`,
  'g',
);

export interface Command {
  readonly command: string;
  /** The words of its sentence that come before it. They may state a condition. */
  readonly leadIn: string;
}

/** The sentence that is still open at the end of the text. A label does not end it. */
const getOpenSentence = (text: string): string =>
  text.split(/(?<=\.)\s+|(?<!:)\n|(?<=\S) {3}/).at(-1) ?? '';

/** Of "A, or B" and "A (or: B)" the operator does A. */
export const listCommands = ({ action, text }: Step): Command[] => {
  const description = text.slice(0, text.length - action.length);
  const plain = action.replaceAll(/\s\([^)]*\)/g, '   ');
  return [...plain.matchAll(commandPattern)].flatMap(({ 0: command, index }, position) => {
    const leadIn = getOpenSentence(description + plain.slice(0, index));
    return position > 0 && /\bbaton .*[,;] or\b/.test(leadIn) ? [] : [{ command, leadIn }];
  });
};

export const splitWords = (command: string): string[] =>
  (command.match(/"[^"]*"|'[^']*'|\S+/g) ?? []).map((word) => word.replace(/^(["'])(.*)\1$/, '$2'));
