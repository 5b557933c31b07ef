import { toOneLine } from '../../../core/safety/text.ts';
import type { Endpoint } from '../../round-cache.ts';
import { int64Field, readFields, stringField } from '../protobuf.ts';
import { nullIfUnsupported, queryApp, unwrap, type QueryOptions } from './abci.ts';

export interface UpgradePlan {
  readonly name: string;
  readonly height: number;
}

const method = '/cosmos.upgrade.v1beta1.Query/CurrentPlan';

/** The scheduled upgrade. Null if there is none, and undefined if the query is unsupported. */
export const readPlan = (
  endpoint: Endpoint,
  options: Pick<QueryOptions, 'at'> = {},
): Promise<UpgradePlan | null | undefined> =>
  endpoint.cache.once(`${method} ${options.at}`, async () => {
    const response = await queryApp(endpoint, method, options).catch(nullIfUnsupported);
    if (!response) return undefined;
    const encoded = unwrap(response.message);
    if (!encoded) return null;
    const plan = { name: '', height: 0 };
    readFields(encoded, {
      1: stringField((name) => (plan.name = toOneLine(name).slice(0, 60))),
      3: int64Field((height) => (plan.height = Number(height))),
    });
    return plan.height > 0 ? plan : null;
  });
