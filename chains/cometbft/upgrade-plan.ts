import * as z from 'zod';
import { bytesField, int64Field, readFields } from './protobuf.ts';
import { rpcReply } from './reply.ts';

/** The upgrade that a Cosmos SDK chain has scheduled, queried through the node's RPC port. */

const reply = rpcReply({
  response: z.object({
    code: z.number().int().prefault(0),
    value: z.base64().max(1_000_000).nullish(),
  }),
});

/** Applying an upgrade deletes its plan, so this queries the state before the block. */
export const getPlanPath = (height: number): string =>
  `/abci_query?path=%22/cosmos.upgrade.v1beta1.Query/CurrentPlan%22&height=${height - 1}`;

/**
 * @returns the plan's height, or null if there is no plan or the chain has no upgrade module.
 * @throws Error if the response has another shape.
 */
export const parsePlanHeight = (value: unknown): number | null => {
  const { code, value: encoded } = reply.parse(value).response;
  if (code !== 0 || !encoded) return null;
  let height: number | null = null;
  readFields(Buffer.from(encoded, 'base64'), {
    1: bytesField((plan) => {
      readFields(plan, {
        3: int64Field((planned) => {
          height = Number(planned);
        }),
      });
    }),
  });
  return height;
};
