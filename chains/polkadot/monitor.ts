import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { HealthMemory, HealthReading, ValidatorStatus } from '../../core/health/reading.ts';
import { formatPercent } from '../../core/view/format.ts';
import { readNumber } from '../health-memory.ts';
import type { ChainMonitor, HealthQuery } from '../monitor.ts';
import { ChainReader, type Block, type BlockDuties, type Session } from './chain-reader.ts';
import {
  addSamples,
  checkBitfields,
  checkChain,
  checkOffence,
  checkPoints,
  checkSeat,
  countMissed,
  type Samples,
} from './conditions.ts';
import { parseConfig } from './config.ts';
import { findValidator } from './find-validator.ts';
import { readNextSession } from './next-session.ts';
import { readPoints } from './points.ts';

/** The probe already downloads every block, so a reading takes only a sample of a minute's ten. */
const sampledBlocks = 3;
/** The points of 600 validators are 200 kB, with the request. */
const pointsIntervalMs = 10 * 60_000;
/** After an hour without a reading, the samples say nothing about the present. */
const maxSampleGap = 600;

/** One validator at one finalized block. */
interface Subject {
  readonly reader: ChainReader;
  readonly head: Block;
  readonly session: Session;
  readonly stash: string;
}

/** What one group of queries adds to the reading. */
type Part = Pick<HealthReading, 'conditions' | 'gauges' | 'memory'> & { readonly summary?: string };

const emptyPart: Part = { conditions: {}, gauges: {}, memory: {} };

/** Oldest first. */
const sampleBlocks = async (
  { reader, head, stash }: Subject,
  seen: number,
): Promise<BlockDuties[]> => {
  const blocks: BlockDuties[] = [];
  const from = Math.max(seen + 1, head.number - sampledBlocks + 1);
  for await (const block of reader.walk(head, from, stash)) blocks.unshift(block);
  return blocks;
};

const readBitfields = async (subject: Subject, { memory, open }: HealthQuery): Promise<Part> => {
  const { reader, head, session, stash } = subject;
  const seen = readNumber(memory, 'height') ?? 0;
  const [blocks, tip] = await Promise.all([sampleBlocks(subject, seen), reader.readTip()]);
  const chain = checkChain({ lag: tip - head.number, blocks }, open);
  if (!session.paraValidators.includes(stash)) {
    const conditions = { ...chain, MissingDuties: null };
    return {
      conditions,
      gauges: {},
      memory: { height: head.number },
      summary: 'no bitfields due',
    };
  }
  const isRecent = head.number - seen <= maxSampleGap;
  const samples: Samples = addSamples(isRecent ? String(memory['samples'] ?? '') : '', blocks);
  const kept = { height: head.number, samples };
  if (samples === '') return { conditions: chain, gauges: {}, memory: kept };
  const bitfieldRatio = 1 - countMissed(samples) / samples.length;
  return {
    conditions: { ...chain, MissingDuties: checkBitfields(samples, open) },
    gauges: { bitfieldRatio },
    memory: kept,
    summary: `${formatPercent(bitfieldRatio)} of bitfields`,
  };
};

/** The list is 270 kB, and changes only with the session. Null if it cannot be read. */
const readIsNext = async (
  { reader, head, session, stash }: Subject,
  memory: HealthMemory,
): Promise<boolean | null> => {
  if (memory['session'] === session.index) return memory['next'] === 1;
  return readNextSession(reader, head.hash).then(
    (next) => next.has(stash),
    logAndReturn("Reading the next session's set", null),
  );
};

const describePoints = (memory: HealthMemory): Part => {
  const points = readNumber(memory, 'points');
  const average = readNumber(memory, 'average');
  const interval = readNumber(memory, 'interval');
  if (interval === undefined) return emptyPart;
  if (points === undefined || average === undefined) return { ...emptyPart, memory: { interval } };
  return {
    conditions: {},
    gauges: { eraPoints: points, ...(average > 0 && { rewardsRatio: points / average }) },
    memory: { interval, points, average },
    summary: `${points.toLocaleString('en-US')} points, average ${average.toLocaleString('en-US')}`,
  };
};

const readRewards = async (
  { reader, head, session, stash }: Subject,
  { memory, open, nowMs }: HealthQuery,
): Promise<Part> => {
  // Aligned to the clock, so that the validators of a chain share one query.
  const interval = Math.floor(nowMs / pointsIntervalMs);
  const isSameSession = memory['session'] === undefined || memory['session'] === session.index;
  if (memory['interval'] === interval && isSameSession) return describePoints(memory);
  const points = await readPoints(reader, { hash: head.hash, session, stash }).catch(
    logAndReturn('Reading the reward points', undefined),
  );
  if (points === undefined) return describePoints({ ...(isSameSession && memory), interval });
  if (points === null) return describePoints({ interval });
  // Most points are for backing, which only parachain validators do.
  const { paraValidators } = session;
  const isComparable = paraValidators.length === 0 || paraValidators.includes(stash);
  return {
    ...describePoints({ interval, points: points.own, average: Math.round(points.average) }),
    conditions: isComparable ? checkPoints(points, open) : { LowRewards: null },
  };
};

const getStatus = (
  isActive: boolean,
  isNext: boolean | null,
  isSlashed: boolean,
): ValidatorStatus => {
  if (!isActive) return isNext ? 'pending' : 'inactive';
  return isSlashed ? 'slashed' : 'active';
};

const readHealth = async (query: HealthQuery): Promise<HealthReading> => {
  const { stash, genesisHash } = parseConfig(query.config.chain);
  const reader = new ChainReader(query.endpoint);
  const head = await reader.readHead(genesisHash);
  const session = await reader.readSession(head.hash);
  const subject = { reader, head, session, stash };
  const isActive = session.validators.includes(stash);
  const [bitfields, rewards, isNext, severity] = await Promise.all([
    readBitfields(subject, query),
    isActive ? readRewards(subject, query) : emptyPart,
    readIsNext(subject, query.memory),
    reader.readOffence(head, stash).catch(logAndReturn('Reading the offences', undefined)),
  ]);
  const outside = isNext ? 'joins the set next session' : 'not in the active set';
  const leaving = isNext === false ? 'leaves the set next session' : undefined;
  const notes = isActive ? [bitfields.summary, rewards.summary, leaving] : [outside];
  return {
    height: head.number,
    status: getStatus(
      isActive,
      isNext,
      severity === undefined ? query.open.has('Slashed') : Boolean(severity),
    ),
    summary: notes.filter((note) => note !== undefined).join('; '),
    conditions: {
      ...bitfields.conditions,
      ...rewards.conditions,
      ...checkSeat(isActive, isNext),
      ...(severity !== undefined && checkOffence(severity)),
    },
    gauges: {
      ...bitfields.gauges,
      ...rewards.gauges,
      ...(isNext !== null && { inNextSet: Number(isNext) }),
    },
    memory: {
      ...bitfields.memory,
      ...rewards.memory,
      ...(isNext !== null && { session: session.index, next: Number(isNext) }),
    },
  };
};

export const polkadotMonitor: ChainMonitor = { mainDuty: 'bitfield', readHealth, findValidator };
