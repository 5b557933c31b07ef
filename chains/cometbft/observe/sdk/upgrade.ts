import { toOneLine } from '../../../../core/safety/text.ts';
import type { Endpoint } from '../../../shared/rpc/round-cache.ts';
import { int64Field, readFields, stringField } from '../../protocol/protobuf.ts';
import { nullIfUnsupported, queryApp, unwrap, type QueryOptions } from './abci.ts';

export interface UpgradePlan {
  readonly name: string;
  readonly height: number;
}

/** Null if no upgrade is scheduled, and undefined if the chain lacks the module. */
export type PlanResult = UpgradePlan | null | undefined;

const queryPlan = (
  endpoint: Endpoint,
  { method, ...options }: { readonly method: string } & Pick<QueryOptions, 'at'>,
  decode: (bytes: Uint8Array) => UpgradePlan,
): Promise<PlanResult> =>
  endpoint.cache.once(`${method} ${options.at}`, async () => {
    const response = await queryApp(endpoint, method, options).catch(nullIfUnsupported);
    if (!response) return undefined;
    const encoded = unwrap(response.message);
    const plan = encoded && decode(encoded);
    return plan && plan.height > 0 ? plan : null;
  });

const currentPlan = '/cosmos.upgrade.v1beta1.Query/CurrentPlan';

export const readPlan = (
  endpoint: Endpoint,
  options: Pick<QueryOptions, 'at'> = {},
): Promise<PlanResult> =>
  queryPlan(endpoint, { method: currentPlan, ...options }, (bytes) => {
    const plan = { name: '', height: 0 };
    readFields(bytes, {
      1: stringField((name) => (plan.name = toOneLine(name).slice(0, 60))),
      3: int64Field((height) => (plan.height = Number(height))),
    });
    return plan;
  });

/** Celestia schedules an upgrade once enough validators have signalled its version. */
export const readSignalledPlan = (endpoint: Endpoint): Promise<PlanResult> =>
  queryPlan(endpoint, { method: '/celestia.signal.v1.Query/GetUpgrade' }, (bytes) => {
    const plan = { name: '', height: 0 };
    readFields(bytes, {
      1: int64Field((version) => (plan.name = `v${version}`)),
      2: int64Field((height) => (plan.height = Number(height))),
    });
    return plan;
  });
