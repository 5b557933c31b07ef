export interface ParsedOptions {
  /** The arguments from the first one that is neither an option nor an option's value. */
  readonly operands: readonly string[];
  /** The values of these options, in order. A switch has an empty value. */
  readonly list: (...names: string[]) => string[];
  readonly last: (...names: string[]) => string | undefined;
}

/** Parses options as getopt does, for a program that passes its operands on to another. */
export const parseOptions = (
  args: readonly string[],
  takesValue: (option: string) => boolean,
): ParsedOptions => {
  const operands = [...args];
  const options: { name: string; value: string }[] = [];
  while (operands[0]?.startsWith('-')) {
    const word = operands.shift() ?? '';
    if (word === '--') break;
    const [, name = word, rest = ''] = /^(--[^=]+|-.)(.*)$/s.exec(word) ?? [];
    let value = '';
    if (rest.startsWith('=')) value = rest.slice(1);
    else if (takesValue(name)) value = rest || (operands.shift() ?? '');
    else if (rest !== '') operands.unshift(`-${rest}`);
    options.push({ name, value });
  }
  const list: ParsedOptions['list'] = (...names) =>
    options.filter(({ name }) => names.includes(name)).map(({ value }) => value);
  return { operands, list, last: (...names) => list(...names).at(-1) };
};
