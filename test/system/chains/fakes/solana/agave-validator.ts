import { realpathSync, readFileSync } from 'node:fs';
import { parseArgs, type ParseArgsConfig } from 'node:util';
import { callAdmin, asProgram } from './admin-client.ts';
import { readPair } from './pair.ts';

/**
 * A fake `agave-validator` 4.4: exactly the subcommands and arguments that Baton uses, against the
 * ledger's `admin.rpc`. Based on validator/src/commands/{set_identity,authorized_voter}/mod.rs.
 * clap 2 exits with 1 on wrong usage.
 */

const fail = (message: string): never => {
  throw new Error(message);
};

type AgaveOptions = NonNullable<ParseArgsConfig['options']>;
const parse = (args: readonly string[], options: AgaveOptions, maxPositionals: number) => {
  try {
    const found = parseArgs({ args: [...args], options, allowPositionals: true, strict: true });
    if (found.positionals.length > maxPositionals) {
      throw new Error(
        `Found argument '${found.positionals[maxPositionals]}' which wasn't expected`,
      );
    }
    return found;
  } catch (error) {
    return fail((error as Error).message);
  }
};

/**
 * A path is passed to the validator unchanged. Without one, the keypair is read from standard
 * input.
 */
const keypair = (
  path: string | undefined,
  input: string,
): readonly [by: '' | 'FromBytes', value: unknown] => {
  try {
    if (path === undefined) return ['FromBytes', JSON.parse(readPair(input).text)];
    readPair(readFileSync(path, 'utf8'));
    return ['', realpathSync(path)];
  } catch (error) {
    return fail(`Unable to read JSON keypair: ${(error as Error).message}`);
  }
};

/** @throws Error on wrong usage, or if the validator refuses. */
export const agaveValidator = async (
  args: readonly string[],
  input: string,
  call = callAdmin,
): Promise<string> => {
  if (args[0] !== '-l' && args[0] !== '--ledger') {
    fail('the following required arguments were not provided: --ledger');
  }
  const [, ledger = '', command, ...rest] = args;
  if (command === 'contact-info') {
    parse(rest, {}, 0);
    const { id } = (await call(ledger, 'contactInfo', [])) as { id: string };
    return `Identity: ${id}\n`;
  }
  if (command === 'set-identity') {
    const { values, positionals } = parse(
      rest,
      { 'require-tower': { type: 'boolean' }, 'do-not-require-vote-history': { type: 'boolean' } },
      1,
    );
    const [source, key] = keypair(positionals[0], input);
    await call(ledger, `setIdentity${source}`, [
      key,
      values['require-tower'] === true,
      values['do-not-require-vote-history'] !== true,
    ]);
    return '';
  }
  if (command === 'authorized-voter' && rest[0] === 'remove-all') {
    parse(rest.slice(1), {}, 0);
    await call(ledger, 'removeAllAuthorizedVoters', []);
    return '';
  }
  if (command === 'authorized-voter' && rest[0] === 'add') {
    const [source, key] = keypair(parse(rest.slice(1), {}, 1).positionals[0], input);
    await call(ledger, `addAuthorizedVoter${source}`, [key]);
    return '';
  }
  return fail(
    `Found argument '${String(command)}' which wasn't expected, or isn't valid in this context`,
  );
};

if (import.meta.main) void asProgram(agaveValidator);
