import { isRecord } from '../../core/config/chain-rules.ts';
import { FieldError, type FieldPath } from '../../core/config/field-error.ts';
import { joinPath, parseFields } from '../../core/config/parse-fields.ts';
import { readFromEnv, secretReference } from '../../core/config/secret-reference.ts';
import type { Environment } from '../os/proxy.ts';
import { relaySettings, type RelaySettings } from './index.ts';

/** The alerts file of `baton watch`: the relay's format, in which any text may be `{env: NAME}`. */

/** `destinations.0.secrets.0` is the deepest field. */
const maxDepth = 4;

const resolve = (part: unknown, path: FieldPath, env: Environment): unknown => {
  const reference = secretReference.safeParse(part).data;
  if (reference) {
    try {
      return readFromEnv(env, reference);
    } catch (cause) {
      const field = joinPath(path);
      throw new FieldError('ConfigInvalid', `${field}: ${(cause as Error).message}`, {
        path,
        field,
        fix: 'Give the secret in an environment variable, and name that with env.',
      });
    }
  }
  if (path.length >= maxDepth) return part;
  if (Array.isArray(part)) return part.map((item, at) => resolve(item, [...path, at], env));
  if (!isRecord(part)) return part;
  return Object.fromEntries(
    Object.entries(part).map(([name, item]) => [name, resolve(item, [...path, name], env)]),
  );
};

/**
 * @param value the file's parsed YAML or JSON.
 * @throws FieldError ConfigInvalid, which never shows a value that may be a secret.
 */
export const parseAlertsFile = (value: unknown, env: Environment): RelaySettings =>
  parseFields(relaySettings('any'), resolve(value, [], env), {
    code: 'ConfigInvalid',
    what: 'the file',
    publicFields: ['name', 'kind', 'minSeverity', 'region', 'validators', 'chains'],
  });
