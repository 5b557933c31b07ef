import { expect, test } from 'vitest';
import { errorNamed } from '../../test/support/message-matchers.ts';
import { resolveFromEnv, secretReference } from './secret-reference.ts';

const variables = { TOKEN: ' made-up\n', BLANK: ' ', UNSET: undefined };

test.each([
  [{ env: 'TOKEN' }, true],
  [{ parameter: 'token' }, true],
  [{ env: 'TOKEN', parameter: 'token' }, true],
  [{}, false],
])('%j is a reference: %s', (reference, expected) => {
  expect(secretReference.safeParse(reference).success).toBe(expected);
});

test('a variable is read without the whitespace around it', async () => {
  expect(await resolveFromEnv(variables)({ env: 'TOKEN', parameter: 'token' })).toBe('made-up');
});

test.each(['BLANK', 'UNSET', 'OTHER', 'toString'])('%s counts as not set', async (env) => {
  await expect(resolveFromEnv(variables)({ env })).rejects.toThrow(errorNamed('Error', env));
});

test('a parameter alone is never looked up in the environment', async () => {
  await expect(resolveFromEnv(variables)({ parameter: 'TOKEN' })).rejects.toThrow(
    errorNamed('Error'),
  );
});
