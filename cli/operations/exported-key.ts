import { z } from 'zod';
import { vault } from '../../adapters/aws/stores/vault.ts';
import { kmsKeyArn } from '../../core/config/kms-key.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { maxLoggedVotes } from '../../core/safety/recorded-votes.ts';
import { watermark as watermarkSchema } from '../../core/safety/watermark.ts';

/** The file that `export-key` writes and `import-key` reads. */
export const exportedKey = z.strictObject({
  format: z.literal(1),
  validator: validatorId,
  keyArn: kmsKeyArn,
  vault,
  /** Recorded votes above the head of the chain. Absent if there are none, as on a running chain. */
  votes: z.array(watermarkSchema).max(maxLoggedVotes).optional(),
});
