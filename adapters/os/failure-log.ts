import { elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';

/** A failure that the caller survived. `error` and `cause` are already redacted. */
export interface Failure {
  /** A phrase such as "Writing the report". */
  readonly action: string;
  readonly error: string;
  readonly cause?: string;
}

type FailureLog = (failure: Failure) => void;

const repeatAfterMs = 60_000;
const maxErrorLength = 300;

export const formatFailure = ({ action, error, cause }: Failure): string =>
  `${action} failed: ${error}${cause === undefined ? '' : ` (${cause})`}`;

/** Logs each action at most once a minute, because the loops retry several times a second. */
export const throttleFailures = <T extends Pick<Failure, 'action'> = Failure>(
  clock: Pick<Clock, 'monotonicMs'>,
  log: (failure: T) => void,
): ((failure: T) => void) => {
  const loggedMs = new Map<string, MonotonicMs>();
  return (failure) => {
    const nowMs = clock.monotonicMs();
    for (const [action, lastMs] of loggedMs) {
      if (elapsedMs(lastMs, nowMs) >= repeatAfterMs) loggedMs.delete(action);
    }
    if (loggedMs.has(failure.action)) return;
    loggedMs.set(failure.action, nowMs);
    log(failure);
  };
};

let processLog: FailureLog | undefined;

/**
 * Sets where `logFailure` writes. Only a program's entry point calls this, and the CLI only with
 * `--verbose`. Until then failures are dropped, so guards that share a test process share no state.
 */
export const setFailureLog = (log: FailureLog | undefined): void => {
  processLog = log;
};

/**
 * Keeps only the name and message, because the other properties of an SDK error may hold its
 * request. An endpoint's URL may contain a token, and `fetch` quotes a header that it rejects.
 */
const redact = (error: unknown): string =>
  String(error)
    .replaceAll(/\b(?:https?|wss?):\/\/\S+/gi, '<url>')
    .replaceAll(/\bBearer [^"]+/g, 'Bearer <token>')
    .slice(0, maxErrorLength);

const collectors = new Set<unknown[]>();

/** Collects the unredacted errors that `logFailure` gets in this process, until `stop` is called. */
export const collectFailures = (): { readonly errors: readonly unknown[]; stop(): void } => {
  const errors: unknown[] = [];
  collectors.add(errors);
  return { errors, stop: () => void collectors.delete(errors) };
};

/** Logs a failure that the caller survives. `action` is a phrase such as "Writing the report". */
export const logFailure = (action: string, error: unknown): void => {
  for (const errors of collectors) errors.push(error);
  const cause = error instanceof Error ? error.cause : undefined;
  processLog?.({
    action,
    error: redact(error),
    ...(cause instanceof Error && { cause: redact(cause) }),
  });
};

/** For `catch` on a promise: logs the failure, and continues with `fallback`. */
export const logAndReturn =
  <const T>(action: string, fallback: T) =>
  (error: unknown): T => {
    logFailure(action, error);
    return fallback;
  };

/** For a file that need not exist. */
export const logUnlessMissing = (action: string, error: unknown): void => {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') logFailure(action, error);
};
