import { join } from 'node:path';
import { readDocument, type SsmDocument } from '../../../local/aws/ssm.ts';

/** Loads the SSM documents, and parses their scripts' output. */

export const loadSsmDocument = (name: string): SsmDocument =>
  readDocument(join(import.meta.dirname, '..', '..', '..', 'infra', 'documents', `${name}.yaml`));

export interface ScriptResult {
  readonly code: number | null;
  /** The last line of output, which is the result. */
  readonly last: Record<string, unknown>;
}

export const toScriptResult = (code: number | null, stdout: string): ScriptResult => ({
  code,
  last: JSON.parse(stdout.trimEnd().split('\n').at(-1) ?? '{}') as Record<string, unknown>,
});

/** A document script's environment: term 2, and the same fixed nonce for every document. */
export const makeEnvironment = (
  validator: string,
  options: Record<string, string> = {},
): Record<string, string> => ({
  SSM_Validator: validator,
  SSM_Term: '2',
  SSM_Nonce: 'a'.repeat(32),
  SSM_Least: 'none',
  SSM_Most: 'none',
  ...options,
});
