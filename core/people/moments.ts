/**
 * Finds the moments that `utcOf` wrote. Each place that knows its reader's time zone adds that
 * time.
 */
export const utcMoments = /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC/g;
