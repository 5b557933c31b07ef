/**
 * Matches the timestamps that `formatUtc` writes, so that a display that knows the reader's time
 * zone can add the local time.
 */
export const utcTimestampPattern = /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC/g;

/**
 * Removes durations, so that two messages can be compared regardless of how much time has passed.
 */
export const stripDurations = (text: string): string =>
  text.replaceAll(/ \d{1,4} (?:s|min|h|d)\b/g, '');
