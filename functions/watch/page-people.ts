import { chainLabel, type ValidatorConfig } from '../../core/config/config.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { durationMs } from '../../core/safety/time.ts';
import { listOf } from '../../core/view/words.ts';
import type { VerdictState } from '../../core/watch/verdict.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * What the watch tells people of a validator. What many of one chain meet in the same round is one
 * message.
 */

/** So long the first waits for others: looks of one round end close together. */
const gatherMs = durationMs(1_000);

interface PageReason {
  readonly config: ValidatorConfig;
  readonly state: VerdictState;
  readonly why: string;
  /** What the view says of it, where that could be read. */
  readonly standing?: string | undefined;
}

interface PageBatch {
  readonly all: PageReason[];
  readonly sent: Promise<boolean>;
}

/** Messages that are being gathered, by whatever sends them. */
const gathering = new WeakMap<Deps['notify'], Map<string, PageBatch>>();

const aboutOne = ({ config, state, why, standing }: PageReason): Notice => {
  const { id, custody } = config;
  const move = custody === 'gate' ? `baton gate show ${id}` : `baton failover ${id}`;
  const next = state === 'failing' ? move : `baton status ${id}`;
  return {
    kind: 'trouble',
    subject: `Baton: ${id} is ${state}`,
    message: `${standing ?? `${id} is ${state}.`} ${why} Next: ${next}`,
    validator: id,
  };
};

const aboutMany = (all: readonly PageReason[], { config, state, why }: PageReason): Notice => {
  const many = `${all.length} validators of ${chainLabel(config.chain)} are ${state}`;
  const names = listOf(all.map((one) => one.config.id));
  return {
    kind: 'trouble',
    subject: `Baton: ${many}`,
    message: [`${many}: ${names}.`, `Seen of ${config.id}: ${why}`, 'Next: baton status'].join(
      '\n',
    ),
  };
};

const send = (
  { notify }: Pick<Deps, 'notify'>,
  all: readonly PageReason[],
  signal: AbortSignal,
): Promise<boolean> => {
  const [first] = all as readonly [PageReason];
  return notify.send(all.length === 1 ? aboutOne(first) : aboutMany(all, first), signal);
};

/** @returns whether the message left. */
export const page = (
  deps: Pick<Deps, 'clock' | 'notify'>,
  one: PageReason,
  signal: AbortSignal,
): Promise<boolean> => {
  const groups = gathering.get(deps.notify) ?? new Map<string, PageBatch>();
  gathering.set(deps.notify, groups);
  const key = `${chainLabel(one.config.chain)} ${one.state}`;
  const found = groups.get(key);
  if (found) {
    found.all.push(one);
    return found.sent;
  }
  const all = [one];
  const gathered = deps.clock.sleep(gatherMs, signal).finally(() => groups.delete(key));
  const sent = gathered.then(() => send(deps, all, signal));
  groups.set(key, { all, sent });
  return sent;
};
