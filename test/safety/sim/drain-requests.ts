import type { Context } from '../../../cli/operations/context.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { DrainProgress } from '../../../core/drain/progress.ts';
import type {
  OperatorRequest,
  RequestResponse,
  StartRequest,
} from '../../../core/failover/requests/request.ts';
import { batchId, type NodeId } from '../../../core/safety/ids.ts';
import { readDrainProgress } from '../../../functions/queries/drain.ts';
import { robin } from './operators.ts';
import { advance } from './unattended.ts';
import type { World } from './world.ts';

/** Sends requests for drains to a simulated stack, without the command line. */

const { signal } = new AbortController();

export const runInWorld = async <T>(world: World, work: Promise<T>): Promise<T> => {
  let isSettled = false;
  const settle = (): void => void (isSettled = true);
  work.then(settle, settle);
  await advance(world, 60_000, () => isSettled);
  return work;
};

export const asRobin = (world: World): Context => world.operators.createContext(robin);

export const sendRequest = (world: World, request: OperatorRequest): Promise<RequestResponse> =>
  runInWorld(world, asRobin(world).requests.request(request));

export const planDrain = (world: World, from: NodeId, to: NodeId): StartRequest => ({
  want: 'moves',
  id: batchId.parse(world.random.hex(6)),
  kind: 'drain',
  machines: [from],
  reason: 'kernel update',
  moves: world.validators
    .filter(({ config }) => config.nodes.some(({ id }) => id === to))
    .filter((entry) => entry.lease().holder === from)
    .map((entry) => {
      const { validator, term } = entry.lease();
      return { validator, from, to, term, config: hashJson(entry.config) };
    }),
});

export const readProgress = async (world: World, { id }: StartRequest): Promise<DrainProgress> =>
  (await runInWorld(world, readDrainProgress(asRobin(world), id, signal))) as DrainProgress;

export const listNotices = (world: World): string[] =>
  world.published
    .filter(({ attributes }) => attributes['kind'] === 'trouble')
    .map(({ subject }) => subject.replace('Baton: ', ''));

type Notice = World['published'][number];

const isFleetNotice = ({ attributes }: Notice, severity: string): boolean =>
  attributes['kind'] === 'trouble' &&
  !attributes['validator'] &&
  attributes['severity'] === severity;

/** The list has ended, and needs no operator. */
export const isListOver = (notice: Notice): boolean =>
  isFleetNotice(notice, 'info') && notice.attributes['over'] === 'true';
const isListStopped = (notice: Notice): boolean => isFleetNotice(notice, 'warning');

export const waitForEnd = async (world: World, request: StartRequest): Promise<DrainProgress> => {
  const before = world.published.length;
  await advance(world, 240_000, () =>
    world.published.slice(before).some((notice) => isListOver(notice) || isListStopped(notice)),
  );
  return readProgress(world, request);
};

export const runDrain = async (world: World, request: StartRequest): Promise<DrainProgress> => {
  await sendRequest(world, request);
  return waitForEnd(world, request);
};
