import { expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import { readBodyText } from './reply.ts';

test('a body is read completely, up to its limit in bytes', async () => {
  expect(await readBodyText(new Response('é😀'), 6)).toBe('é😀');
  await expect(readBodyText(new Response('é😀x'), 6)).rejects.toThrow(wording());
  expect(await readBodyText(new Response(null), 0)).toBe('');
});

test('chunks are joined before they are decoded', async () => {
  const [first = 0, ...rest] = Buffer.from('é');
  const stream = new ReadableStream({
    start: (controller) => {
      controller.enqueue(Uint8Array.of(first));
      controller.enqueue(Uint8Array.from(rest));
      controller.close();
    },
  });
  expect(await readBodyText(new Response(stream), 10)).toBe('é');
});
