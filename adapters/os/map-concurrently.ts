/**
 * Maps all items, at most `maxConcurrent` at a time.
 * @param action must not reject. It returns failures as values.
 */
export const mapConcurrently = async <T, R>(
  items: readonly T[],
  maxConcurrent: number,
  action: (item: T) => Promise<R>,
): Promise<R[]> => {
  const results: R[] = [];
  const queue = [...items.entries()];
  const work = async (): Promise<void> => {
    for (let next = queue.shift(); next; next = queue.shift())
      results[next[0]] = await action(next[1]);
  };
  await Promise.all(Array.from({ length: Math.min(maxConcurrent, items.length) }, work));
  return results;
};

/** The same for actions that may reject. Waits for every call, then throws the first error. */
export const mapAll = async <T, R>(
  items: readonly T[],
  maxConcurrent: number,
  action: (item: T) => Promise<R>,
): Promise<R[]> => {
  const results = await mapConcurrently(items, maxConcurrent, async (item) => {
    try {
      return { value: await action(item) };
    } catch (error) {
      return { error };
    }
  });
  return results.map((result) => {
    if ('value' in result) return result.value;
    throw result.error as Error;
  });
};
