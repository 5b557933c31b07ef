import * as z from 'zod';
import { validatorId } from '../core/safety/ids.ts';
import { durationMs } from '../core/safety/time.ts';
import { systemClock } from '../adapters/os/clock.ts';
import { namesStack, type GlobalOptions } from './global-options.ts';
import { outputFor } from './output.ts';
import { readText, valueOf } from './plan/text.ts';

/**
 * Names for completion: from the stack where one is named, else from validators.yaml in this
 * folder.
 */

const patienceMs = durationMs(3_000);
/** Without a validator on the line, the nodes of so many are offered. */
const mostRead = 20;

// Only plain names reach the shell.
const named = z.object({ id: validatorId, nodes: z.array(z.object({ name: validatorId })) });

interface NameSource {
  readonly ids: readonly string[];
  readonly configOf: (id: string) => Promise<unknown>;
}

const fromFile = async (): Promise<NameSource> => {
  const file = 'validators.yaml';
  const { validators } = z
    .object({ validators: z.array(named) })
    .parse(valueOf(await readText(file), file));
  return {
    ids: validators.map(({ id }) => id),
    configOf: async (id) => validators.find((one) => one.id === id),
  };
};

const fromStack = async (options: GlobalOptions): Promise<NameSource> => {
  const { connect } = await import('./context.ts');
  const { records } = await connect(outputFor(options), options);
  return {
    ids: await records.readFleet(),
    configOf: async (id) => (await records.readConfig(validatorId.parse(id)))?.config,
  };
};

/** Never fails and never waits long: somebody has pressed Tab. */
export const knownNames = async (
  kind: 'validator' | 'node',
  typed: readonly string[],
  options: GlobalOptions,
): Promise<readonly string[]> => {
  const read = async (): Promise<readonly string[]> => {
    const { ids, configOf } = await (namesStack(options) ? fromStack(options) : fromFile());
    if (kind === 'validator') return ids;
    const meant = ids.filter((id) => typed.includes(id));
    const configs = await Promise.all(
      (meant.length > 0 ? meant : ids.slice(0, mostRead)).map(configOf),
    );
    return configs.flatMap((config) => named.parse(config).nodes.map(({ name }) => name));
  };
  return (await Promise.race([read().catch(() => []), systemClock.sleep(patienceMs)])) ?? [];
};
