import { BatonError } from '../../core/errors.ts';
import { isPlaceholder } from '../../core/approvals/statement.ts';
import { parseFreeText, type Context } from './context.ts';

/**
 * Reads a reason or statement from its option, or else from a prompt.
 * @throws BatonError InputInvalid if it is empty, or is one of Baton's own examples.
 */
export const readFreeText = async (
  context: Pick<Context, 'ask'>,
  given: string | undefined,
  { option, question }: { readonly option: string; readonly question: string },
): Promise<string> => {
  const text = given ?? (await context.ask(question)) ?? '';
  const fix = `Give your own words after ${option}, or at a terminal.`;
  if (text === '') throw new BatonError('InputInvalid', 'it is empty', { field: option, fix });
  if (isPlaceholder(text, [])) {
    throw new BatonError('InputInvalid', 'that is only the example that Baton shows', {
      field: option,
      fix,
    });
  }
  return parseFreeText(text, option);
};
