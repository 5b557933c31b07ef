import { BatonError } from '../core/errors.ts';
import { isPlaceholder } from '../core/approvals/statement.ts';
import { parseWords, type Context } from './context.ts';

/**
 * Words on which something rests: as the option gives them, or asked at the terminal.
 * @throws BatonError InputInvalid for none, or for an example of ours.
 */
export const wordsFor = async (
  context: Pick<Context, 'ask'>,
  given: string | undefined,
  { option, question }: { readonly option: string; readonly question: string },
): Promise<string> => {
  const said = given ?? (await context.ask(question)) ?? '';
  const fix = `Say it in your own words after ${option}, or at a terminal.`;
  if (said !== '' && isPlaceholder(said, [])) {
    throw new BatonError('InputInvalid', 'that is only the example that Baton shows', {
      field: option,
      fix,
    });
  }
  return parseWords(said, option);
};
