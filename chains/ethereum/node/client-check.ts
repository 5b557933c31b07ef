import * as z from 'zod';
import type { ClientCheck } from '../../interface/node/client-check.ts';
import { getJson } from '../../shared/rpc/http.ts';
import { parseNode } from '../config.ts';
import { checkDoppelganger } from './clients/doppelganger.ts';
import { checkMissingKeys } from './clients/missing-keys.ts';
import { observeRecipients } from './kept-recipients.ts';

const nodeVersion = z.object({ data: z.object({ version: z.string() }) });

export const clientCheck: ClientCheck = {
  // No API reports a validator client's version, so the beacon node's is used for both.
  release: async (node, signal) => {
    const reply = await getJson(parseNode(node).beacon, '/eth/v1/node/version', signal);
    const [name = '', version = ''] = nodeVersion.parse(reply).data.version.split(/[/ ]/);
    return { name, version };
  },
  setting: checkDoppelganger,
  missingKeys: (node, context) => checkMissingKeys(parseNode(node), context),
  feeRecipients: observeRecipients,
};
