/**
 * The options for one SDK call. Aborting the signal ends the wait for the response, but does not
 * undo the request.
 */
export const withSignal = (signal: AbortSignal | undefined): { abortSignal?: AbortSignal } =>
  signal ? { abortSignal: signal } : {};
