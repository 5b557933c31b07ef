import type * as z from 'zod';
import type { MemoryTable } from '../memory-table.ts';

/** Direct access to one item, past its store's conditions. Undefined stands for no item. */
export const accessItem = <T extends Record<string, unknown>>(
  table: MemoryTable,
  pk: string,
  schema: z.ZodType<T>,
) => ({
  get: (): T | undefined => table.get(pk, schema),
  set: (value: T | undefined): void => {
    if (value) table.put(pk, value);
    else table.delete(pk);
  },
});
