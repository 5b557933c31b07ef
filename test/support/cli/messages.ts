import { expect } from 'vitest';
import type { ErrorCode } from '../../../core/errors.ts';
import { toStableText } from '../wording.ts';

/** The lines that name `data`, for a snapshot. There must be one. */
export const linesWith = (text: string | readonly string[], data: string | RegExp): string => {
  const lines = [text].flat().join('\n').split('\n');
  const found = lines.filter((line) =>
    typeof data === 'string' ? line.includes(data) : data.test(line),
  );
  expect(found, `${String(data)} in:\n${lines.join('\n')}`).not.toEqual([]);
  // The width of a column depends on the other lines.
  return toStableText(found.map((line) => line.trim().replaceAll(/ {2,}/g, '  ')));
};

/** Checks the code with which `action` fails, and compares its message with the snapshot. */
export const expectFailure = async (action: () => unknown, code: ErrorCode): Promise<void> => {
  const result = Promise.resolve().then(action);
  await expect(result).rejects.toMatchObject({ code });
  const { message } = (await result.catch((error: unknown) => error)) as Error;
  expect(toStableText(message)).toMatchSnapshot();
};

/** The text of a page's heading. */
export const readHeadline = (html: string): string => {
  const [, heading = ''] = /<h1[^>]*>(.*?)<\/h1>/s.exec(html) ?? [];
  expect(heading).not.toBe('');
  return heading.replaceAll(/(<[^>]+>|\s)+/g, ' ').trim();
};
