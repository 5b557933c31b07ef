import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildProgram } from '../../../../../cli/baton.ts';
import { toKind } from './kinds.ts';

/** Finds the commands that the source can print. */

const root = join(import.meta.dirname, '../../../../..');
const sources = '{adapters,chains,cli,core,functions,guard}/**/*.ts';
/** The help lists every command, and advises none. */
const isAdvising = (file: string): boolean =>
  !/\.test\.ts$|^cli\/program\/|\/command\.ts$/.test(file);

const comment = /^\s*(\/\/|\/?\*).*$/gm;
const value = /\$\{[^{}]*\}/g;
/** It ends with its clause or its string. */
const command =
  /(?<![\w/@.-])(?:baton|systemctl|journalctl|aws|sam) [a-z-][^`'"\n,;:()&]*?(?=[`'"\n,;:()&]|\.(?:\s|$)| (?:again|and|at|first|for|on|or|to) )/g;
const otherVerbs =
  /^(systemctl (start|stop|restart|unmask|mask|daemon-reload)|aws \S+ \w+-|sam (build|deploy|delete)|journalctl)/;

export const listPrintedKinds = (): string[] => {
  const unused = (): never => {
    throw new TypeError('no command runs');
  };
  const names = buildProgram(unused, unused).commands.map((known) => known.name());
  const isCommand = (kind: string): boolean =>
    kind.startsWith('baton ') ? names.includes(kind.split(' ')[1] ?? '') : otherVerbs.test(kind);
  const kinds = globSync(sources, { cwd: root })
    .filter(isAdvising)
    .flatMap((file) => {
      const code = readFileSync(join(root, file), 'utf8').replaceAll(comment, '');
      const text = code.replaceAll(/\$\{getGuardUnit\([^)]*\)\}/g, 'baton-guard');
      const found = text.replaceAll(value, ' VALUE ').replaceAll(/ +/g, ' ').match(command) ?? [];
      return found
        .filter((line) => !line.includes('--help'))
        .map((line) => toKind(line.replaceAll('.', ' ')));
    });
  return [...new Set(kinds.filter(isCommand))].toSorted();
};
