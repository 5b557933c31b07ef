import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import type { DutyResult } from '../../../core/health/reading.ts';
import {
  advancedHead,
  attributeHalt,
  noDutyDue,
  notInSet,
  probeFailed,
  unchangedHead,
  type ActiveKey,
  type ChainProbe,
  type PreviousProbe,
  type ProbeReading,
  type ProbeResult,
  type SignatureSearch,
} from '../../interface/probe.ts';
import { ChainReader, type Block, type BlockDuties } from './chain-reader.ts';
import { parseConfig } from '../config.ts';
import { readNextSession } from './next-session.ts';
import { getPublicKey, readActiveKeys, splitRelayKeys } from '../protocol/stash-keys.ts';
import { nextKeys } from '../protocol/storage.ts';

/**
 * Probes Polkadot: does finality advance, and do the finalized blocks contain the validator's
 * signature? A parachain validator signs an availability bitfield for every block. Any other is
 * named only by the blocks that it authors, which is one an hour in a set of 600.
 */

/** Maximum number of blocks read in one probe or search. */
const maxBlocks = 12;
/** A bitfield is gossiped once and has seconds to arrive, so a few missing ones mean nothing. */
const minMissesInARow = 6;
/** With a head that is unchanged for longer than a block, the vantage may have lost its peers. */
const blockMs = 6_000;

/** The height of the validator's newest duty in a block. A bitfield is signed for the parent. */
const getSignedHeight = ({ height, authored, bitfield }: BlockDuties): number | null => {
  if (authored) return height;
  return bitfield === 'signed' ? height - 1 : null;
};

const isSigned = (block: BlockDuties): boolean => getSignedHeight(block) !== null;

const countMisses = (blocks: readonly BlockDuties[]): number =>
  blocks.filter(({ bitfield }) => bitfield === 'missed').length;

const isConclusive = (blocks: readonly BlockDuties[]): boolean =>
  blocks.some(isSigned) || countMisses(blocks) >= minMissesInARow;

/** Reads from the head down to `from`, or until it has enough. Newest first. */
const scanBlocks = async (
  reader: ChainReader,
  { head, from, stash }: { readonly head: Block; readonly from: number; readonly stash: string },
  isEnough: (blocks: readonly BlockDuties[]) => boolean,
): Promise<BlockDuties[]> => {
  const blocks: BlockDuties[] = [];
  try {
    for await (const block of reader.walk(head, from, stash)) {
      blocks.push(block);
      if (isEnough(blocks)) break;
    }
  } catch (error) {
    // An older block that cannot be read takes nothing from a signature in a newer one.
    if (!blocks.some(isSigned)) throw error;
    logFailure('Reading an older block', error);
  }
  return blocks;
};

/** What the blocks since the validator's last signature show. */
interface Silence {
  /** Every block from this height on was read, and none has its signature. */
  readonly since: number;
  /** Bitfields that it missed in a row. Excused ones neither count nor end the run. */
  readonly missed: number;
}

const extendSilence = (silence: Silence, block: BlockDuties): Silence => {
  if (isSigned(block)) return { since: block.height, missed: 0 };
  const missed = block.bitfield === null ? 0 : silence.missed + countMisses([block]);
  return { since: silence.since, missed };
};

/** Null after a gap, because an unread block may have had its signature. */
const recallSilence = (previous: PreviousProbe | null, head: number): Silence | null => {
  const { since, missed } = previous?.memory.counts ?? {};
  const isNear = head - (previous?.memory.head ?? -Infinity) <= maxBlocks;
  return isNear && since !== undefined && missed !== undefined ? { since, missed } : null;
};

const toDuties = ({ height: at, authored, bitfield }: BlockDuties): DutyResult[] => {
  const duties: DutyResult[] = authored ? [{ kind: 'block', at, done: 1, missed: 0 }] : [];
  if (bitfield === null) return duties;
  const done = Number(bitfield === 'signed');
  const cause = bitfield === 'excused' && { chainWide: true };
  return [...duties, { kind: 'bitfield', at, done, missed: 1 - done, ...cause }];
};

interface Evidence extends Silence {
  readonly head: number;
  readonly lastSigned: number | null;
  /** The blocks that the previous probe had not seen, newest first. */
  readonly fresh: readonly BlockDuties[];
  /** How many blocks a validator that owes no bitfields may go without authoring one. */
  readonly maxGap: number;
}

const evaluate = ({ head, lastSigned, fresh, since, missed, maxGap }: Evidence): ProbeReading => {
  const signed = fresh.find(isSigned);
  if (missed >= minMissesInARow && countMisses(fresh) > 0) {
    const message = `It missed its last ${missed} bitfields, up to ${head}, while most others signed.`;
    return advancedHead(head, lastSigned, false, message);
  }
  if (signed) {
    const duty = signed.authored ? 'It authored block' : 'Its bitfield is in block';
    return advancedHead(head, lastSigned, true, `${duty} ${signed.height}, final head ${head}.`);
  }
  const bitfield = fresh[0]?.bitfield;
  if (bitfield === 'missed') {
    const message = `Missed bitfields in a row: ${missed}. It counts as failing at ${minMissesInARow}.`;
    return noDutyDue(head, lastSigned, message);
  }
  if (bitfield === 'excused') {
    return noDutyDue(head, lastSigned, `Block ${head} lacks the bitfields of many validators.`);
  }
  const message = `It has no bitfields to sign, and has authored no block since ${since}`;
  return head - since >= maxGap
    ? advancedHead(
        head,
        lastSigned,
        false,
        `${message}. A gap of ${maxGap} blocks is too long to be chance.`,
      )
    : noDutyDue(head, lastSigned, `${message}. It counts as failing at block ${since + maxGap}.`);
};

/**
 * The chain disables an offender until the era ends, and keeps only its highest severity. So those
 * two name the offence. Some offences are not slashed.
 */
const readSlashing = async (
  reader: ChainReader,
  head: Block,
  stash: string,
): Promise<Pick<ProbeResult, 'slashed' | 'offences'>> => {
  const severity = await reader.readOffence(head, stash);
  if (!severity) return {};
  return {
    slashed: `Disabled in this era for an offence (double signing, or a vote for an invalid candidate) of severity ${+(severity * 100).toFixed(6)} %.`,
    offences: [`${await reader.readEraName(head)} severity ${severity}`],
  };
};

/** The head stays as it was, so the next probe continues the run of misses. */
const toFailedReading = (error: unknown, previous: PreviousProbe | null): ProbeReading => {
  const { result, memory } = probeFailed(error, previous);
  const counts = previous?.memory.counts;
  return { result, memory: { ...memory, ...(counts && { counts }) } };
};

const observeNewBlocks = async (
  config: MonitoredConfig,
  reader: ChainReader,
  { head, previous }: { readonly head: Block; readonly previous: PreviousProbe | null },
): Promise<ProbeReading> => {
  const { stash, patience } = parseConfig(config.chain);
  const seen = previous?.memory.head ?? 0;
  const signedBefore = previous?.memory.lastSigned ?? null;
  const { validators } = await reader.readSession(head.hash);
  if (!validators.includes(stash)) {
    return notInSet(head.number, signedBefore, `${stash} is not in the active set.`);
  }
  // With memory, every new block is read. Without, as few as show a signature or a run of misses.
  const recalled = recallSilence(previous, head.number);
  const from = recalled ? seen + 1 : head.number - maxBlocks + 1;
  const [blocks, slashing] = await Promise.all([
    scanBlocks(reader, { head, from, stash }, (read) => !recalled && isConclusive(read)).catch(
      (error: unknown) => toFailedReading(error, previous),
    ),
    // It freezes the fleet. Without nodes, duty health is enough to report it.
    hasNodes(config) ? readSlashing(reader, head, stash) : {},
  ]);
  // An offence is read from storage, so an unreadable block must not hide it.
  if (!Array.isArray(blocks)) return { ...blocks, result: { ...blocks.result, ...slashing } };
  const start = recalled ?? { since: blocks.at(-1)?.height ?? head.number, missed: 0 };
  const silence = blocks.reduceRight(extendSilence, start);
  const signed = blocks.find(isSigned);
  const fresh = blocks.filter(({ height }) => height > seen);
  const { result, memory } = evaluate({
    ...silence,
    head: head.number,
    lastSigned: signed ? getSignedHeight(signed) : signedBefore,
    fresh,
    maxGap: patience * validators.length,
  });
  const duties = fresh.toReversed().flatMap(toDuties);
  return {
    result: { ...result, duties, ...slashing },
    memory: { ...memory, counts: { ...silence } },
  };
};

const observe = async (
  config: MonitoredConfig,
  reader: ChainReader,
  previous: PreviousProbe | null,
): Promise<ProbeReading> => {
  const { stash, genesisHash } = parseConfig(config.chain);
  const head = await reader.readHead(genesisHash);
  const previousHead = previous?.memory.head ?? null;
  if (previous === null || previousHead === null || head.number > previousHead) {
    return observeNewBlocks(config, reader, { head, previous });
  }
  // Every validator has the same weight in finality.
  return attributeHalt(
    unchangedHead(previous, previousHead, config.policy.haltAfterMs),
    async () => {
      const { validators } = await reader.readSession(head.hash);
      return validators.includes(stash) ? 1 / validators.length : 0;
    },
  );
};

/** Guards report their newest block, which can be far ahead of the finalized head. */
const withTip = async (reading: ProbeReading, reader: ChainReader): Promise<ProbeReading> => {
  const { result, memory } = reading;
  if (result.observation !== 'failing' && result.observation !== 'halted') return reading;
  const tip = await reader.readTip();
  const note =
    result.observation === 'halted'
      ? ` That is the finalized head; the newest block is ${tip}.`
      : '';
  return { result: { ...result, tip, sentence: `${result.sentence}${note}` }, memory };
};

/**
 * The block after `above` holds the bitfields for `above` itself, which the previous holder may have
 * signed. Absence is evidence only where bitfields were owed and the network delivered them: a
 * validator that authors nothing still votes for finality, and no block shows that.
 */
const searchAbove = async (
  config: MonitoredConfig,
  reader: ChainReader,
  above: number,
): Promise<SignatureSearch> => {
  const { stash, genesisHash } = parseConfig(config.chain);
  const head = await reader.readHead(genesisHash);
  if (head.number <= above) return { signed: false, head: head.number, whole: true };
  const isInReach = head.number - above <= maxBlocks;
  const from = Math.max(above + 1, head.number - maxBlocks + 1);
  const blocks = await scanBlocks(reader, { head, from, stash }, (read) =>
    isInReach ? read.some(isSigned) : isConclusive(read),
  );
  const signed = blocks.some((block) => (getSignedHeight(block) ?? -1) > above);
  const later = blocks.filter(({ height }) => height - 1 > above);
  const isAbsent = isInReach && countMisses(later) * 2 > later.length;
  return { signed, head: head.number, whole: signed || isAbsent };
};

const readBabeKey = async (
  config: MonitoredConfig,
  reader: ChainReader,
): Promise<ActiveKey | null> => {
  const { stash, genesisHash } = parseConfig(config.chain);
  const { hash } = await reader.readHead(genesisHash);
  const [active, next] = await Promise.all([
    readActiveKeys((key) => reader.readStorage(key, hash), stash),
    reader.readStorage(nextKeys(stash), hash),
  ]);
  const readUpcoming = async (): Promise<string[] | null> => {
    const queued = (await readNextSession(reader, hash)).get(stash);
    return splitRelayKeys(queued ? `0x${queued}` : (next ?? '0x'));
  };
  const keys = active.length > 0 ? active : await readUpcoming();
  const name = keys?.find((key) => key.startsWith('babe'));
  if (name === undefined) return null;
  const publicKey = getPublicKey(name);
  return { publicKey, isLastSet: next?.includes(publicKey.slice(2)) === true };
};

export const polkadotProbe: ChainProbe = {
  observe: async (config, endpoint, previous) => {
    const reader = new ChainReader(endpoint);
    try {
      const reading = await observe(config, reader, previous);
      const { observation, stillMs } = reading.memory;
      if (observation === 'failing' || observation === 'halted' || stillMs > blockMs) {
        await reader.checkNode(parseConfig(config.chain).genesisHash);
      }
      return await withTip(reading, reader);
    } catch (error) {
      return toFailedReading(error, previous);
    }
  },
  findSignature: (config, endpoint, above) =>
    searchAbove(config, new ChainReader(endpoint), above).catch(
      logAndReturn('Searching for a signature', { signed: false, head: null, whole: false }),
    ),
  getActiveKey: (config, endpoint) =>
    readBabeKey(config, new ChainReader(endpoint)).catch(
      logAndReturn('Reading the active keys', null),
    ),
  getHead: async (config, endpoint) =>
    new ChainReader(endpoint)
      .readHead(parseConfig(config.chain).genesisHash)
      .then(({ number }) => number, logAndReturn('Reading the head', null)),
};
