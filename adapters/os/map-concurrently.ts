/**
 * Does it for all, at most so many at a time.
 * @param act never rejects: its result says what became of it.
 */
export const mapConcurrently = async <T, R>(
  all: readonly T[],
  most: number,
  act: (one: T) => Promise<R>,
): Promise<R[]> => {
  const results: R[] = [];
  const left = [...all.entries()];
  const work = async (): Promise<void> => {
    for (let next = left.shift(); next; next = left.shift()) results[next[0]] = await act(next[1]);
  };
  await Promise.all(Array.from({ length: Math.min(most, all.length) }, work));
  return results;
};

/** The same for work that may fail. It waits for every call, then throws the first error. */
export const mapAll = async <T, R>(
  items: readonly T[],
  maxConcurrent: number,
  act: (item: T) => Promise<R>,
): Promise<R[]> => {
  const results = await mapConcurrently(items, maxConcurrent, async (item) => {
    try {
      return { value: await act(item) };
    } catch (error) {
      return { error };
    }
  });
  return results.map((result) => {
    if ('value' in result) return result.value;
    throw result.error as Error;
  });
};
