import { splitWords } from './steps.ts';

/** The kind of a printed command: its program, its verb, and the options that change its effect. */

const hasSubcommand = /^baton (gate|node)$|^aws /;
const decisiveOptions = new Set([
  ...['--ack', '--add', '--attest', '--attestation', '--canary', '--clear', '--cut-power'],
  ...['--force', '--gone', '--in-place', '--key', '--preferred', '--prepare', '--real'],
  ...['--replace', '--self-test', '--stop', '--trip', '--undo', '--vault', '--watch', '--without'],
]);

export const toKind = (command: string): string => {
  const words = splitWords(command.replace(/^sudo /, ''));
  const [program = '', verb = '', object = ''] = words;
  if (program === 'systemctl') {
    return `systemctl ${verb} ${/baton-guard|amazon-ssm-agent/.exec(object)?.[0] ?? 'UNIT'}`;
  }
  if (!['baton', 'aws', 'sam'].includes(program)) return program.split('/').at(-1) ?? '';
  const name = `${program} ${verb}`;
  const options = program === 'baton' ? words.filter((word) => decisiveOptions.has(word)) : [];
  return [name, ...(hasSubcommand.test(name) ? [object] : []), ...options.toSorted()].join(' ');
};
