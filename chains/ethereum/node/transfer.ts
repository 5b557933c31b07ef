import { existsSync } from 'node:fs';
import * as z from 'zod';
import { writePrivate } from '../../../adapters/os/owned-files.ts';
import { BatonError } from '../../../core/errors.ts';
import { covers, eip3076, formatDuty, maxWatermark } from '../../../core/safety/watermark.ts';
import { refuse, type StateTransfer, type TransferContext } from '../../interface/node/transfer.ts';
import { getCarriedFile, raiseToCarried } from './carried-state.ts';
import { findClient } from './clients/find-client.ts';
import { parseNode } from '../config.ts';
import { joinWatermarks, noHistory, toHistory, type KeyHistory } from '../protocol/eip3076.ts';
import { writeInterchange } from '../keys/interchange.ts';
import { removeExchangeFolder } from './protection/database.ts';
import { locateProtection, openProtection, protectionPlace } from './protection/place.ts';
import { readExport, type Histories, type ProtectionRecord } from './protection/record.ts';
import type { EthereumWatermark } from '../protocol/watermark.ts';

/** Ethereum's sign state is the client's slashing protection. Both modes carry it alike. */

const planSchema = z.object({
  /** Null if `--state` stands in for a record that is out of reach. */
  place: protectionPlace.nullable(),
  /** From `--state`, which a repeated run may omit. */
  given: eip3076.nullable(),
});

const toWatermark = ({ block, vote }: KeyHistory = noHistory): EthereumWatermark => ({
  kind: 'eip3076',
  slot: block?.slot ?? 0,
  source: vote?.source ?? 0,
  target: vote?.target ?? 0,
});
const nothingSigned = toWatermark();

/** A record may also have keys of other validators, which must not hold this one back. */
const coverOwnKeys = ({ config }: TransferContext, histories: Histories): EthereumWatermark =>
  parseNode(config.chain)
    .publicKeys.map((key) => toWatermark(histories.get(key)))
    .reduce(joinWatermarks);

const readStateFile = (context: TransferContext): EthereumWatermark | null => {
  const { config, stateFile } = context;
  if (stateFile === undefined) return null;
  const { publicKeys, genesisValidatorsRoot } = parseNode(config.chain);
  try {
    const histories = readExport(stateFile, genesisValidatorsRoot);
    const missing = publicKeys.find((key) => !histories.has(key));
    if (missing !== undefined) throw new Error(`it lacks the key ${missing}`);
    return coverOwnKeys(context, histories);
  } catch (cause) {
    throw refuse(
      `--state ${stateFile} cannot be used: ${(cause as Error).message}`,
      "Pass an EIP-3076 file with an entry for each of this validator's keys.",
    );
  }
};

const describeFailure = ({ config }: TransferContext, cause: unknown): string =>
  `Baton cannot use the slashing protection of ${config.unit}: ${(cause as Error).message}`;
const exportFix = 'Export it yourself (EIP-3076), and run this again with --state FILE.';
const importFix = 'Correct that, or run this again without --state and import the file yourself.';

const warnOfFailure = (context: TransferContext, cause: unknown): void => {
  context.print(`Warning: ${describeFailure(context, cause)}. Only --state is carried.`);
};

const openNextRecord = (context: TransferContext): ProtectionRecord =>
  openProtection(locateProtection(findClient(context, 'next')), context);

const raiseRecord = async (context: TransferContext, floor: EthereumWatermark): Promise<void> => {
  const record = openNextRecord(context);
  const listBehind = async (): Promise<Histories> => {
    const histories = await record.read();
    return new Map(
      parseNode(context.config.chain)
        .publicKeys.map((key) => [key, histories.get(key) ?? noHistory] as const)
        .filter(([, history]) => !covers(toWatermark(history), floor)),
    );
  };
  const behind = await listBehind();
  if (behind.size === 0) return;
  await record.raise(behind, floor);
  // A client may skip a key and still exit with 0.
  const [skipped] = (await listBehind()).keys();
  if (skipped !== undefined) throw new Error(`the import did not raise ${skipped}`);
};

export const transfer: StateTransfer = {
  async plan(context): Promise<z.infer<typeof planSchema>> {
    const given = readStateFile(context);
    try {
      const place = locateProtection(findClient(context, 'running') ?? findClient(context, 'next'));
      if (existsSync(place.path)) await openProtection(place, context).check();
      return { place, given };
    } catch (cause) {
      if (given === null) throw refuse(describeFailure(context, cause), exportFix);
      warnOfFailure(context, cause);
      return { place: null, given };
    }
  },

  async carry(context, planned) {
    const { chain, paths, unit } = context.config;
    const { place, given: givenBefore } = planSchema.parse(planned);
    const given = maxWatermark(givenBefore, readStateFile(context));
    let last = raiseToCarried(given ?? nothingSigned, paths.stateDir);
    try {
      // Also with --state, because the client may have signed since that export.
      const histories = place && (await openProtection(place, context).read());
      if (histories) last = joinWatermarks(last, coverOwnKeys(context, histories));
    } catch (cause) {
      const message = describeFailure(context, cause);
      if (given === null) throw new BatonError('SetupFailed', message, { cause, fix: exportFix });
      warnOfFailure(context, cause);
    }
    if (covers(nothingSigned, last)) {
      // The keys may be new, or an edited configuration file may name another folder.
      context.print(
        `Warning: no duty of these keys was found in ${place?.path ?? unit}, so only the starting watermark protects them. If they have signed, give their export (EIP-3076) to baton seal --state.`,
      );
      return;
    }
    const { publicKeys, genesisValidatorsRoot } = parseNode(chain);
    const carried = new Map(publicKeys.map((key) => [key, toHistory(last)]));
    const text = writeInterchange(carried, genesisValidatorsRoot);
    writePrivate(getCarriedFile(paths.stateDir), Buffer.from(text));
    context.print(`The guard signs only above ${formatDuty(last)}.`);
  },

  async checkWayBack(context) {
    if (readStateFile(context) === null) return;
    try {
      await openNextRecord(context).check();
    } catch (cause) {
      throw refuse(describeFailure(context, cause), importFix);
    }
  },

  async restore(context, { planned, wasEnrolled, signed }) {
    const place = planSchema.optional().parse(planned)?.place;
    if (place?.kind === 'database') removeExchangeFolder(place.path);
    const given = readStateFile(context);
    if (given === null) {
      return wasEnrolled
        ? "Import the output of baton export-state --format eip3076 into the client's slashing protection, which may lack what other nodes have signed: docs/guides/ethereum.md."
        : null;
    }
    // The exported file may be old.
    const known = maxWatermark(signed, given) ?? given;
    const floor = raiseToCarried(known, context.config.paths.stateDir);
    await raiseRecord(context, floor).catch((cause: unknown) => {
      const message = describeFailure(context, cause);
      throw new BatonError('SetupFailed', message, { cause, fix: importFix });
    });
    context.print(`The client's slashing protection covers ${formatDuty(floor)}.`);
    return null;
  },
};
