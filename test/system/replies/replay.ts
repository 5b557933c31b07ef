import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import { createChains } from '../../../chains/queries/index.ts';
import { monitors } from '../../../chains/registries/monitors.ts';
import type { ProbeResult } from '../../../chains/interface/probe.ts';
import { createEndpoint } from '../../../chains/shared/rpc/round-cache.ts';
import { summarizeHealth, type HealthSummary } from '../../../core/health/summary.ts';
import { makeConfig } from '../../support/core.ts';
import { readThrough } from '../../support/health-attempt.ts';

/** Replies that other projects recorded from real nodes. They are not part of this repository. */

export const readRecording = (path: string): string =>
  readFileSync(join(process.env['BATON_REPLIES'] ?? '', path), 'utf8');

/** Finds the validator, probes it and reads its duty health. */
export const watchRecorded = async (
  request: HttpRequest,
  { kind, validator, nowMs }: { kind: string; validator: string; nowMs: number },
): Promise<HealthSummary & { probe: ProbeResult }> => {
  const { signal } = new AbortController();
  const endpoint = { ...createEndpoint('http://east.invalid', signal), request };
  const found = await monitors[kind]?.findValidator(endpoint, validator);
  if (!found) throw new Error(`the recording was not recognized as ${kind}`);
  const config = { ...makeConfig(), chain: found.chain };
  const { result: probe } = await createChains(() => request).probe(config, 'east', null, signal);
  const record = await readThrough(config, { vantages: { east: request }, nowMs });
  return { ...summarizeHealth({ config, record }, nowMs), probe };
};
