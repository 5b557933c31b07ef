import { isRecord } from '../../core/config/chain-rules.ts';
import { resolveFromEnv, secretReference } from '../../core/config/secret-reference.ts';
import { BatonError } from '../../core/errors.ts';
import { firstIssue, truncate } from '../../core/parse.ts';
import type { Environment } from '../os/proxy.ts';
import { relaySettings, type RelaySettings } from './index.ts';

/** The alerts file of `baton watch`: the relay's format, in which any text may be `{env: NAME}`. */

/** `destinations.0.secrets.0` is the deepest field. */
const maxDepth = 4;

/**
 * @param value the file's parsed YAML or JSON.
 * @throws BatonError ConfigInvalid, which names the field and never its value.
 */
export const parseAlertsFile = async (
  value: unknown,
  { file, env }: { readonly file: string; readonly env: Environment },
): Promise<RelaySettings> => {
  const invalid = (path: readonly PropertyKey[], problem: string): BatonError => {
    const field = path.map(String).join('.') || 'the file';
    return new BatonError('ConfigInvalid', `${file}: ${field}: ${truncate(problem, 200)}`, {
      field,
      fix: `Correct ${field}. docs/guides/alerts.md describes each kind of destination.`,
    });
  };
  const resolve = async (part: unknown, path: readonly PropertyKey[]): Promise<unknown> => {
    const reference = secretReference.safeParse(part).data;
    if (reference) {
      return resolveFromEnv(env)(reference).catch((error: unknown) => {
        throw invalid(path, (error as Error).message);
      });
    }
    if (path.length >= maxDepth) return part;
    if (Array.isArray(part))
      return Promise.all(part.map((item, at) => resolve(item, [...path, at])));
    if (!isRecord(part)) return part;
    const fields = Object.entries(part).map(
      async ([name, item]) => [name, await resolve(item, [...path, name])] as const,
    );
    return Object.fromEntries(await Promise.all(fields));
  };
  const parsed = relaySettings('any').safeParse(await resolve(value, []));
  if (parsed.success) return parsed.data;
  const issue = firstIssue(parsed.error);
  // A missing space after a colon turns a YAML field and its secret into one unknown key.
  throw invalid(
    issue.path,
    issue.code === 'unrecognized_keys' ? 'has an unknown field' : issue.message,
  );
};
