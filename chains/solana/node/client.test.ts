import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { wording } from '../../../test/support/message-matchers.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { createClient } from './client.ts';
import { parseNode } from '../config.ts';
import { readFiredancerAccess } from './start-settings.ts';

const writeConfig = (text: string): string => {
  const file = join(tempDirForTest('solana-client-'), 'fd.toml');
  writeFileSync(file, text);
  return file;
};

const setUp = (program: string, result = { exitCode: 0, stdout: '' }) => {
  const node = parseNode({
    ...{ kind: 'solana', client: program === 'agave-validator' ? 'agave' : 'firedancer' },
    ...{ command: [program], ledger: '/ledger', configFile: writeConfig('') },
    ...{ identity: '1'.repeat(32), spareIdentity: '2'.repeat(32), spareKeypair: '/spare.json' },
    rpc: 'http://127.0.0.1:1',
  });
  const args: string[] = [];
  const client = createClient(node, async (argv) => {
    args.push(...argv);
    return result;
  });
  return { client, args };
};

const programs = ['agave-validator', 'fdctl'];

test.each(programs)('%s waives the vote history only if there is none', async (program) => {
  for (const isSaved of [true, false]) {
    const { client, args } = setUp(program);
    const earlierVotes = { consensus: 'alpenglow', isSaved } as const;
    await client.toStaked(Buffer.from('[]'), { earlierVotes, timeoutMs: 1 });
    expect(args.includes('--do-not-require-vote-history')).toBe(!isSaved);
  }
});

test.each(programs)('a failed rehearsal of %s quotes its output on one line', async (program) => {
  expect(await setUp(program).client.rehearse(1)).toBeNull();
  const { client } = setUp(program, { exitCode: 101, stdout: 'panicked:\ncapset\n' });
  expect(await client.rehearse(1)).toEqual(wording(program, 101, 'panicked: capset'));
});

test('the program firedancer fails the rehearsal, because it would reject the flags of a move', async () => {
  expect(await setUp('/opt/firedancer').client.rehearse(1)).toEqual(wording('fdctl'));
});

test.each([
  ['', ['/mnt/.fd']],
  ['[hugetlbfs]\nmount_path = "/huge"\n[log]\npath = "-"', ['/huge']],
  ['[log]\npath = "/tmp/fd.log"', ['/mnt/.fd']],
  ['user = "fd"\n[log]\npath = "/home/{user}/{name}/log"', ['/mnt/.fd', '/home/fd/fd1']],
])('with %j, fdctl writes to %j', (text, writes) => {
  expect(readFiredancerAccess(writeConfig(text)).writes).toEqual(writes);
});
