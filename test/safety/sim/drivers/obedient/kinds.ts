import { splitWords } from './steps.ts';

/** The kind of a printed command: its program, its verb and its options, without their values. */

const hasSubcommand = /^baton (gate|node)$|^aws /;

export const toKind = (command: string): string => {
  const words = splitWords(command.replace(/^sudo /, ''));
  const [program = '', verb = '', object = ''] = words;
  const options = words.filter((word) => word.startsWith('--')).toSorted();
  if (program === 'systemctl') {
    return `systemctl ${verb} ${/baton-guard|amazon-ssm-agent/.exec(object)?.[0] ?? 'UNIT'}`;
  }
  if (!['baton', 'aws', 'sam'].includes(program)) return program.split('/').at(-1) ?? '';
  const name = `${program} ${verb}`;
  return [name, ...(hasSubcommand.test(name) ? [object] : []), ...options].join(' ');
};
