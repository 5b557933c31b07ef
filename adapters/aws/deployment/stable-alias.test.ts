import type { LambdaClient } from '@aws-sdk/client-lambda';
import { describe, expect, test } from 'vitest';
import { pinStable } from './stable-alias.ts';

/** Responds to commands, because the wire does not record the path of a REST request. */
const lambdaWith = (responses: object[]) => {
  const sent: unknown[] = [];
  const send = async (command: { input: object }) => {
    sent.push([command.constructor.name, command.input]);
    const response = responses.shift() ?? new Error('unexpected request');
    if (response instanceof Error) throw response;
    return response;
  };
  return { sent, client: { send } as unknown as LambdaClient };
};
const awsError = (name: string) => Object.assign(new Error(name), { name });
const functions = [
  'watch',
  'assess',
  'request-approval',
  'take-term',
  'fence',
  'release-key',
  'verify',
  'settle',
  'rejoin',
  'reinstate',
  'conclude',
].map((name, index) => ({ FunctionName: `prod-${name}`, Version: `${index + 1}` }));

describe('pinning the stable alias', () => {
  test.each([
    ['moves the alias', [{}], ['UpdateAliasCommand']],
    [
      'creates a missing alias',
      [awsError('ResourceNotFoundException'), {}],
      ['UpdateAliasCommand', 'CreateAliasCommand'],
    ],
  ])('publishes a version of each function and %s', async (_, responses, commands) => {
    const { sent, client } = lambdaWith(functions.flatMap((version) => [version, ...responses]));
    await pinStable(client, 'prod');
    expect(sent).toEqual(
      functions.flatMap(({ FunctionName, Version: FunctionVersion }) => [
        ['PublishVersionCommand', { FunctionName }],
        ...commands.map((name) => [name, { FunctionName, Name: 'stable', FunctionVersion }]),
      ]),
    );
  });
  test('stops at any other error', async () => {
    const error = awsError('AccessDeniedException');
    const { sent, client } = lambdaWith([{ Version: '1' }, error]);
    await expect(pinStable(client, 'prod')).rejects.toBe(error);
    expect(sent).toHaveLength(2);
  });
});
