import { z } from 'zod';
import { evidenceKinds } from '../../../core/safety/evidence.ts';
import { executionName, validatorId } from '../../../core/safety/ids.ts';
import { watermark } from '../../../core/safety/watermark.ts';
import { outlooks } from '../../../core/failover/readiness/proof-outlook.ts';
import { text } from '../../io/json-fields.ts';

/** What `recover --json` prints. */

export const recoverJson = z.object({
  validator: validatorId,
  /** The new node's name, or the `--to` argument if the node has not been added yet. */
  to: text,
  /**
   * The current step. `add` waits for confirmation, `apply` for a custodian, and `start` for a
   * requester. `running` and `ended` describe the execution.
   */
  at: z.enum(['add', 'apply', 'start', 'running', 'ended', 'done']),
  /** Whether this run wrote the file. `applied` says whether it stored the configuration. */
  wrote: z.boolean(),
  applied: z.boolean(),
  /**
   * The evidence that could prove the holder fenced: a forecast, never a proof. Null if it was not
   * assessed.
   */
  evidence: z
    .array(z.object({ kind: z.enum(evidenceKinds), outlook: z.enum(outlooks), sentence: text }))
    .nullable(),
  /**
   * A lower bound for the new node's starting watermark; null if the command cannot determine it.
   */
  floor: watermark.nullable(),
  execution: executionName.nullable(),
  status: text.nullable(),
  error: text.nullable(),
  cause: text.nullable(),
  next: text.nullable(),
  /** The request joined an execution that was already waiting for approval. */
  joined: z.boolean().exactOptional(),
});
