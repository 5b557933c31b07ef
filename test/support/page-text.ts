/**
 * The text of each element of a page whose opening tag contains `marker`. The element must not contain
 * another of its own kind.
 */
export const findTexts = (page: string, marker: string): string[] =>
  [...page.matchAll(new RegExp(`<(?=[^>]*${marker})(\\w+)[^>]*>(.*?)</\\1\\s*>`, 'gs'))].map(
    ([, , content = '']) => content.replace(/(<[^>]*>|\s)+/g, ' ').trim(),
  );

export const getHeadline = (page: string): string | undefined =>
  findTexts(page, 'id="bt-headline"')[0];
