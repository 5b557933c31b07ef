/**
 * Finds the moments that `utcOf` wrote. Each place that knows its reader's time zone adds that
 * time.
 */
export const utcMoments = /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC/g;

/** For telling whether more has changed than the time. */
export const withoutSpans = (text: string): string =>
  text.replaceAll(/(?: \d{1,4} (?:s|min|h|d)\b){1,2}/g, '');
