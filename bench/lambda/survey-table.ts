import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { deflateRawSync } from 'node:zlib';
import type { KeysAndAttributes } from '@aws-sdk/client-dynamodb';
import type { Item } from '../../adapters/aws/stores/batch.ts';
import { itemKeys, toItem } from '../../adapters/aws/stores/items.ts';
import { systemClock as clock } from '../../adapters/os/clock.ts';
import { hashJson } from '../../core/canonical.ts';
import { getNoteShard } from '../../core/fleet/survey-shards.ts';
import type { SurveyNote } from '../../core/problems/survey-notes.ts';
import { maxReportIntervalMs } from '../../core/guard/pace.ts';
import { noteReports } from '../../core/guard/report-age.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { buildSampleHealth } from '../../test/repo/cost/samples.ts';
import { makeApproval, makeLease, makeReport } from '../../test/support/core.ts';
import { makePlaced } from '../../test/support/placement.ts';

/** A fleet's table for `bench:survey`, which answers fast enough not to be what is measured. */

export const validatorsPerMachine = 16;
export const latencyMs = durationMs(10);
const holderReportMs = 5_000;

interface Request {
  readonly Key?: Item;
  readonly Item?: Item;
  readonly RequestItems?: Record<string, KeysAndAttributes>;
}

const toNodeId = (index: number): NodeId => `i-${index.toString(16).padStart(17, '0')}` as NodeId;

export class SurveyTable {
  readonly counts = { requests: 0, reads: 0 };
  readonly fleet: readonly ValidatorId[];
  readonly #items = new Map<string, Item>();
  readonly #nodes = new Map<ValidatorId, readonly NodeId[]>();

  constructor(size: number) {
    this.fleet = Array.from({ length: size }, (_, index) => `hub-${index}` as ValidatorId);
    this.#put(itemKeys.fleet(), { validators: this.fleet });
    const pairs = Map.groupBy(this.fleet, (_, index) => Math.floor(index / validatorsPerMachine));
    for (const [pair, validators] of pairs) {
      for (const validator of validators) {
        this.#enrol(validator, toNodeId(2 * pair), toNodeId(2 * pair + 1));
        const neighbours = validators.filter((other) => other !== validator);
        this.#put(itemKeys.neighbours(validator), { version: 1, validators: neighbours });
      }
    }
  }

  #put(pk: string, value: object): void {
    this.#items.set(pk, toItem({ ...value, pk }));
  }

  #enrol(validator: ValidatorId, holder: NodeId, standby: NodeId): void {
    const atMs = clock.epochMs();
    const config = makePlaced(validator, { amber: { id: holder }, birch: { id: standby } });
    const id = hashJson(validator).slice(0, 32);
    this.#nodes.set(validator, [holder, standby]);
    this.#put(itemKeys.config(validator), { config, hash: hashJson(config) });
    this.#put(itemKeys.lease(validator), makeLease({ validator, holder, candidate: holder }));
    this.#put(itemKeys.approvals(validator), { open: id });
    this.#put(itemKeys.approval(id), makeApproval({ id, validator, state: 'approved' }));
    this.#put(itemKeys.history(validator), { failovers: [{ execution: 'one', atMs }] });
    const result = { kind: 'stopped', code: 'works', how: 'It ran.', atMs, workedAtMs: atMs };
    const results = [holder, standby].map((node) => ({ ...result, node }));
    this.#put(itemKeys.fenceTest(validator), {
      validator,
      id: id.slice(16),
      by: 'the schedule',
      atMs,
      results,
    });
    const pk = itemKeys.health(validator);
    const health = deflateRawSync(JSON.stringify(buildSampleHealth(config, atMs)));
    // On the wire, a binary value is text.
    this.#items.set(pk, { pk: { S: pk }, deflated: { B: health.toString('base64') as never } });
    this.openGates(validator, 1);
  }

  openGates(validator: ValidatorId, count: number): void {
    for (const [index, node] of (this.#nodes.get(validator) ?? []).entries()) {
      this.#put(
        itemKeys.node(validator, node),
        makeReport({ validator, node, signing: index < count }),
      );
    }
  }

  unfreeze(): void {
    this.#items.delete(itemKeys.breaker('suspicions'));
  }

  /** Stores the notes of a survey that ran this long ago. */
  setLastSurvey(agoMs: number): void {
    const atMs = clock.epochMs();
    this.#put(itemKeys.watcher('home'), { owner: 'w', generation: 1, round: 1, atMs });
    const buildNote = (validator: ValidatorId): SurveyNote => {
      const reports = (this.#nodes.get(validator) ?? []).map(
        (node) => [node, makeReport()] as const,
      );
      const noted = noteReports(undefined, Object.fromEntries(reports), atMs - agoMs);
      return { reports: noted, heads: [100, 100], problems: [] };
    };
    for (const [name, members] of Map.groupBy(this.fleet, getNoteShard)) {
      this.#put(itemKeys.survey(name), {
        notes: members.map((validator) => ({ validator, ...buildNote(validator) })),
      });
    }
  }

  #read(key: Item | undefined, fields?: Record<string, string>): Item | undefined {
    this.counts.reads += 1;
    const pk = key?.['pk']?.S ?? '';
    const item = this.#items.get(pk);
    if (item?.['sequence']) {
      // Each guard reports at its real pace, and at its own moment.
      const everyMs = item['signing']?.BOOL ? holderReportMs : maxReportIntervalMs;
      const offsetMs = Number.parseInt(hashJson(pk).slice(0, 4), 16);
      item['sequence'] = { N: String(Math.floor((clock.epochMs() + offsetMs) / everyMs)) };
    }
    if (!item || !fields) return item;
    return Object.fromEntries(Object.entries(item).filter(([name]) => `#${name}` in fields));
  }

  async respond(request: IncomingMessage): Promise<string> {
    this.counts.requests += 1;
    const [body] = await Promise.all([text(request), clock.sleep(latencyMs)]);
    const [, action] = String(request.headers['x-amz-target']).split('.');
    if (action === undefined) {
      const name = new URLSearchParams(body).get('Action');
      return `<${name}Response><${name}Result/></${name}Response>`;
    }
    return JSON.stringify(this.#handle(action, JSON.parse(body) as Request));
  }

  #handle(
    action: string,
    { Key: key, Item: item = {}, RequestItems: tables = {} }: Request,
  ): object {
    switch (action) {
      case 'DescribeTable':
        return { Table: { TableName: 'baton', TableId: 'table-1' } };
      case 'DescribeKey':
        return { KeyMetadata: { KeyState: 'Enabled' } };
      case 'GetItem':
        return { Item: this.#read(key) };
      case 'PutItem':
        this.#items.set(String(item['pk']?.S), item);
        return {};
      case 'BatchGetItem': {
        const found = Object.values(tables).flatMap(
          ({ Keys: keys = [], ExpressionAttributeNames: fields }) =>
            keys.flatMap((each) => this.#read(each, fields) ?? []),
        );
        return { Responses: { baton: found } };
      }
      default:
        throw new Error(`the benchmark's table does not serve ${action}`);
    }
  }
}
