import { z } from 'zod';

export const lockSecretsJson = z.object({
  key: z.string(),
  locked: z.array(z.string()),
  stranded: z.array(z.string()),
});
