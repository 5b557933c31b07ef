import { expect, test } from 'vitest';
import { commandPolls, executionPolls, stackPolls, throttlePolls } from './throttle.ts';

test.each([
  [commandPolls, { Status: 'InProgress' }, { Status: 'Success' }],
  [executionPolls, { status: 'RUNNING' }, { status: 'FAILED' }],
  [stackPolls, '<StackStatus>CREATE_IN_PROGRESS</StackStatus>', 'CREATE_COMPLETE'],
])(
  '$action is refused three times after it has shown unfinished work',
  async (polls, busy, done) => {
    const service = throttlePolls(
      { target: 'any', handle: async (_, { id }) => (id === 'busy' ? busy : done) },
      polls,
      ({ arn }) => arn !== 'spared',
    );
    const send = async (id: string, arn: string): Promise<string> => {
      let outcomes = '';
      for (let count = 0; count < 6; count += 1) {
        outcomes += await service.handle(polls.action, { id }, { arn }).then(
          () => '.',
          () => 'x',
        );
      }
      return outcomes;
    };
    expect(await send('busy', 'kim')).toBe('.xxx..');
    expect(await send('busy', 'robin')).toBe('.xxx..');
    expect(await send('done', 'kim')).toBe('......');
    expect(await send('busy', 'spared')).toBe('......');
  },
);
