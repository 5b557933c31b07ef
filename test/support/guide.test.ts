import { expect, test } from 'vitest';
import { findMissingLines, Guide } from './guide.ts';

const block = (language: string, ...lines: string[]): string =>
  ['```' + language, ...lines, '```'].join('\n');

const page = [
  '## Set up',
  'Write `a.yaml`:',
  block('yaml', '# not a heading', 'id: hub-1', 'other: hub-10'),
  block('sh', '# On amber', 'baton apply a.yaml \\', '  --yes', 'baton status hub-1'),
  'It prints:',
  block('text', 'hub-1 signs'),
  block('sh', 'true'),
  '## Later',
  block('text', 'not an output'),
].join('\n\n');

test('reads files, commands and outputs, with substitutions', () => {
  const guide = new Guide(page);
  guide.substitute({ 'hub-1': 'hub-10', 'hub-10': 'other' });
  expect(guide.file('a.yaml')).toBe('# not a heading\nid: hub-10\nother: other\n');
  expect(guide.steps('Set up')).toMatchObject([
    { commands: ['baton apply a.yaml --yes', 'baton status hub-10'], output: 'hub-10 signs\n' },
    { commands: ['true'], output: null },
  ]);
  expect(guide.listUnreadHeadings()).toEqual(['Later']);
});

test('refuses what the page does not contain', () => {
  const guide = new Guide(page);
  expect(() => guide.file('a.yaml', 'Later')).toThrow('0 times');
  expect(() => guide.steps('Later')).toThrow('no commands');
  expect(() => guide.substitute({ absent: '' })).toThrow('absent');
});

test.each([
  ['plan 0123456789ab took 1.5 s', []],
  ['plan … s\n…\nDone: birch', []],
  ['Done: amber', ['Done: amber']],
  ['Done: birch\nplan', ['plan']],
])('compares the output %j', (shown, missing) => {
  const actual = 'plan  ffe1a2b3c4d5 took 12 s\r\nother\r\nDone: birch\r\n';
  expect(findMissingLines(shown, actual)).toEqual(missing);
});
