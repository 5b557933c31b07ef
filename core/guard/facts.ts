import * as z from 'zod';
import { toOneLine } from '../safety/text.ts';

/**
 * What a guard has observed beyond its report, as an open map: a new fact is a new key here. It is
 * an item of its own, which no earlier release reads. No proof and no lease depends on it.
 */

const line = z.string().overwrite(toOneLine).max(1_000);

/** A reader ignores a key that it does not know, and a value that it cannot parse. */
const fact = <Schema extends z.ZodType>(schema: Schema) => schema.optional().catch(undefined);

export const guardFacts = z.object({
  /** Why this node cannot prove that its validator has stopped. */
  stopObstacle: fact(z.object({ cause: line, fix: line })),
});
export type GuardFacts = z.infer<typeof guardFacts>;
