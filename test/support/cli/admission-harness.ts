import { stringify } from 'yaml';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import type { Observation } from '../../../core/watch/verdict.ts';
import {
  baton,
  client,
  file,
  head as firstHead,
  hub,
  records,
  set,
  statement,
  printedJson,
} from './cli-harness.ts';
import { hubKey, makeReport, yaml } from '../core.ts';

/** Commands and fakes that the tests of the admission check share. */

export const readLease = (id: string = hub): Promise<Lease | undefined> =>
  new LeaseStore({ client, table: 'baton' }).read(id as ValidatorId);

/** @returns `ok`, or the error code. */
export const run = async (...args: string[]): Promise<string> => {
  const exitCode = await baton(...args);
  return exitCode === 0
    ? 'ok'
    : ((printedJson['error'] as { code: string } | undefined)?.code ?? `exit ${exitCode}`);
};

export const fileFor = (id: string, key = hubKey, fields: object = {}): string => {
  const chain = { kind: 'cometbft', chainId: 'hub', publicKey: key.publicKey };
  const content = yaml({ id, chain, ...fields });
  return file(`${id}.yaml`, stringify(content));
};

export const sealKey = (
  id: string,
  key: typeof hubKey,
  path: string,
  ...more: string[]
): Promise<string> =>
  run('seal', id, '--key-file', file('key', key.file), '--file', path, '--replace', ...more);

export const enrolKey = async (
  id: string,
  key = hubKey,
  fields: object = {},
  ...more: string[]
): Promise<string> => {
  const path = fileFor(id, key, fields);
  await sealKey(id, key, path);
  return run('apply', path, '--yes', '--attest', statement, ...more);
};

/** Sets up a chain that produces one block per probe, on which only these keys sign. */
export const chainSignedBy = (...keys: (typeof hubKey)[]): void => {
  const heads: Record<string, number> = {};
  set({
    onProbe: async (config, vantage) => {
      const head = (heads[vantage] ?? firstHead ?? 100) + 1;
      heads[vantage] = head;
      const signs = keys.some(({ publicKey }) => publicKey === config.chain['publicKey']);
      const observation: Observation = signs ? 'signing' : 'failing';
      const lastSigned = signs ? head - 1 : null;
      return {
        result: { observation, head, lastSigned, sentence: 'x' },
        memory: { head, lastSigned, stillMs: 0, observation },
      };
    },
  });
};

/**
 * Acts as the holder's guard: signs while the lease allows it, and relinquishes the term when it is
 * fenced.
 */
export const runGuard = async (
  id: string = hub,
  watermark: Watermark | null = null,
  build = makeReport().build,
): Promise<void> => {
  const validator = id as ValidatorId;
  const cycle = async (): Promise<void> => {
    const lease = await readLease(id);
    if (!lease) return;
    const signing = lease.phase === 'HELD' || lease.phase === 'RELEASED';
    const last = await records().readReport(validator, lease.holder);
    await records().writeReport(
      makeReport({
        validator,
        node: lease.holder,
        sequence: (last?.sequence ?? 0) + 1,
        armedTerm: lease.releasedTerm,
        signing,
        build,
        ...(signing ? {} : { relinquished: { term: lease.term, watermark } }),
      }),
    );
  };
  await cycle();
  set({ onSleep: cycle });
};

export const powerOff = (): void => {
  set({ onSleep: async () => undefined });
};
