import type { HttpRequest } from '../rpc/http.ts';
import type { Endpoint } from '../rpc/round-cache.ts';

/** What the monitors' `findValidator` functions share. */

/** These statuses say nothing about what the endpoint serves. */
const isUnavailable = (status: number): boolean =>
  status >= 500 || [401, 403, 407, 408, 429].includes(status);

/**
 * Sends a query that only one kind of chain understands.
 * @returns null if the endpoint responds with anything else.
 * @throws Error if it does not respond, or refuses access.
 */
export const detectChain = async <T>(
  endpoint: Endpoint,
  query: (endpoint: Endpoint) => Promise<T>,
): Promise<T | null> => {
  const statuses: number[] = [];
  let sent = 0;
  const request: HttpRequest = async (...args) => {
    sent += 1;
    const response = await endpoint.request(...args);
    statuses.push(response.status);
    return response;
  };
  try {
    return await query({ ...endpoint, request });
  } catch (error) {
    const isUnanswered = statuses.length === 0 || statuses.length < sent;
    if (isUnanswered || statuses.some(isUnavailable)) throw error;
    return null;
  }
};

const listPairs = (text: string): Set<string> =>
  new Set(Array.from({ length: Math.max(0, text.length - 1) }, (_, at) => text.slice(at, at + 2)));

const maxClosest = 5;
const minSimilarity = 0.3;

/** The names that share the most pairs of letters with the query, the closest first. */
export const listClosest = (query: string, names: readonly string[]): string[] => {
  const wanted = listPairs(query.toLowerCase());
  const getSimilarity = (name: string): number => {
    const pairs = listPairs(name.toLowerCase());
    const shared = [...wanted].filter((pair) => pairs.has(pair)).length;
    return (2 * shared) / (wanted.size + pairs.size);
  };
  return [...new Set(names)]
    .map((name) => ({ name, similarity: getSimilarity(name) }))
    .filter(({ similarity }) => similarity >= minSimilarity)
    .sort((left, right) => right.similarity - left.similarity)
    .slice(0, maxClosest)
    .map(({ name }) => name);
};
