import { vantageTimeout } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseDuration } from '../../../core/failover/limits/pause.ts';
import { parseListenAddress, type ListenAddress } from '../../../core/listen-address.ts';
import type { DurationMs } from '../../../core/safety/time.ts';

export interface WatchOptions {
  readonly rpc?: readonly string[];
  readonly validator?: readonly string[];
  readonly rpcTimeout?: string;
  /** True without a file name. */
  readonly save?: string | true;
  readonly once?: boolean;
  readonly timeout?: string;
  readonly alerts?: string;
  readonly testAlert?: boolean;
  readonly listen?: string;
  /** False with --no-state. */
  readonly state?: string | false;
  readonly json: boolean;
  readonly verbose: boolean;
}

/** Node's timers overflow after 24 days. */
const maxTimeoutMs = 86_400_000;

const oneLiner = 'baton watch --rpc URL --validator ADDRESS-OR-NAME';

const findMistake = (file: string | undefined, options: WatchOptions): [string, string] | null => {
  const { rpc, validator, save, once, timeout, alerts, testAlert, state } = options;
  if (rpc && !validator) return ['--rpc needs --validator', oneLiner];
  if (validator && !rpc) return ['--validator needs --rpc', oneLiner];
  if (rpc && file !== undefined) {
    const fix = 'To add the validator to the file, use --save FILE. Quote a name with spaces.';
    return ['give either a file or --rpc and --validator', fix];
  }
  if (save !== undefined && !rpc)
    return ['--save needs --rpc and --validator', `${oneLiner} --save`];
  if (options.rpcTimeout !== undefined && !rpc) {
    return ['--rpc-timeout needs --rpc', 'In a file, set timeoutMs on the vantage.'];
  }
  if (timeout !== undefined && !once) return ['--timeout needs --once', 'Add --once.'];
  if (once && state) return ['--once keeps no state', 'Leave out --state.'];
  if (testAlert && alerts === undefined) {
    return ['--test-alert needs --alerts', 'baton watch --alerts alerts.yaml --test-alert'];
  }
  if ([file, save, alerts, state].includes('')) return ['a file name is empty', 'Give a path.'];
  return null;
};

/** @throws BatonError InputInvalid. */
export const parseOptions = (
  file: string | undefined,
  options: WatchOptions,
): { readonly listen: ListenAddress | undefined; readonly timeoutMs: DurationMs | undefined } => {
  const mistake = findMistake(file, options);
  if (mistake) throw new BatonError('InputInvalid', mistake[0], { fix: mistake[1] });
  const { listen, timeout } = options;
  const timeoutMs = timeout === undefined ? undefined : parseDuration(timeout, '--timeout');
  if (timeoutMs !== undefined && timeoutMs > maxTimeoutMs) {
    throw new BatonError('InputInvalid', `--timeout is ${timeout}: expected at most 1d`, {
      field: '--timeout',
      fix: 'To keep watching, leave out --once.',
    });
  }
  return {
    listen: listen === undefined ? undefined : parseListenAddress(listen, '--listen'),
    timeoutMs,
  };
};

/** @throws BatonError InputInvalid. */
export const parseRpcTimeout = (text: string | undefined): DurationMs | undefined => {
  if (text === undefined) return undefined;
  const field = '--rpc-timeout';
  const timeoutMs = parseDuration(text, field, '20s');
  if (vantageTimeout.safeParse(timeoutMs).success) return timeoutMs;
  throw new BatonError('InputInvalid', `${field} is ${text}: expected at most 30s`, {
    field,
    fix: 'An endpoint that is slower cannot follow a chain. Use another one.',
  });
};
