import {
  ConditionalCheckFailedException,
  UpdateItemCommand,
  type UpdateItemCommandInput,
} from '@aws-sdk/client-dynamodb';
import { parseWith } from '../../../core/parse.ts';
import {
  arbiter,
  claimedSignature,
  resolveRefusedClose,
  resolveRefusedOpen,
  resolveRefusedClaim,
  type Arbiter,
  type ArbiterOutcome,
  type ClaimOutcome,
  type CloseRequest,
  type DutyClaim,
  type Lane,
  type OpenRequest,
  type RaiseRequest,
  type UnknownOutcome,
} from '../../../core/safety/arbiter.ts';
import type { AttemptId, ValidatorId } from '../../../core/safety/ids.ts';
import { watermark, type Watermark } from '../../../core/safety/watermark.ts';
import type { Item } from './batch.ts';
import { fromItem, itemKeys, readParsed, toItem, type Table } from './items.ts';
import { withSignal } from '../signal.ts';

/**
 * The arbiter in DynamoDB. Every change is one conditional UpdateItem of one item:
 *
 *     open     requires that there is no item
 *     claim    requires an open arbiter whose watermark is below the duty
 *     raise    requires an open arbiter at the version that was read
 *     close    requires an open arbiter
 *     reserve  requires a closed arbiter at the version that was read
 *
 *     accepted ──▶ done, won
 *     refused ──▶ resolved by core/safety/arbiter.ts from the stored item (ALL_OLD)
 *     no response, or an untrusted item ──▶ unknown: release no signature; safe to retry
 */

const watermarkField = (field: string): string => `#watermark.#${field}`;

/**
 * The conditions under which the stored watermark is below a duty: equal in the leading parts and
 * lower in the next. They mirror the comparisons in core/safety/watermark.ts and, for Ethereum
 * votes, core/safety/arbiter.ts. No parentheses are needed, because AND binds tighter than OR.
 */
const buildBelowClauses = ({ kind, ...parts }: Watermark): readonly (readonly string[])[] => {
  if (kind === 'eip3076') {
    return [
      [
        `${watermarkField('slot')} <= :slot`,
        `${watermarkField('source')} <= :source`,
        `${watermarkField('target')} < :target`,
      ],
    ];
  }
  const names = Object.keys(parts);
  return names.map((part, index) => [
    ...names.slice(0, index).map((before) => `${watermarkField(before)} = :${before}`),
    `${watermarkField(part)} < :${part}`,
  ]);
};

const getParts = (value: Watermark): Readonly<Record<string, number>> => {
  const { kind: _, ...parts } = value;
  return parts;
};

const toAttributeNames = (fields: readonly string[]): Record<string, string> =>
  Object.fromEntries(fields.map((field) => [`#${field}`, field]));
const toAttributeValues = (fields: Readonly<Record<string, unknown>>): Item =>
  toItem(Object.fromEntries(Object.entries(fields).map(([name, value]) => [`:${name}`, value])));

interface ArbiterKey {
  readonly validator: ValidatorId;
  readonly lane?: Lane | undefined;
}

interface ArbiterUpdate {
  readonly key: ArbiterKey;
  readonly set: Readonly<Record<string, unknown>>;
  readonly condition: {
    readonly text: string;
    readonly names: readonly string[];
    readonly values: Readonly<Record<string, unknown>>;
  };
}

const compile = (
  { key: place, set, condition }: ArbiterUpdate,
  table: string,
): UpdateItemCommandInput => ({
  TableName: table,
  Key: { pk: { S: itemKeys.arbiter(place.validator, place.lane) } },
  UpdateExpression: `SET ${Object.keys(set)
    .map((field) => `#${field} = :${field}`)
    .join(', ')} ADD #version :one`,
  ConditionExpression: condition.text,
  ExpressionAttributeNames: toAttributeNames([...Object.keys(set), 'version', ...condition.names]),
  ExpressionAttributeValues: toAttributeValues({ ...set, one: 1, ...condition.values }),
  ReturnValues: 'ALL_NEW',
  ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
});

export const compileOpening = (
  { validator, lane, attempt, startingWatermark: floor }: OpenRequest,
  table: string,
): UpdateItemCommandInput =>
  compile(
    {
      key: { validator, lane },
      set: {
        validator,
        ...(lane === undefined ? {} : { lane }),
        phase: 'open',
        watermark: floor,
        claimed: null,
        attempt,
      },
      condition: { text: 'attribute_not_exists(#pk)', names: ['pk'], values: {} },
    },
    table,
  );

export const compileClaim = (
  { validator, lane, attempt, duty, claimed: mine }: DutyClaim,
  table: string,
): UpdateItemCommandInput => {
  const parts = getParts(duty);
  const isOpen = '#phase = :open';
  const isSameKind = `${watermarkField('kind')} = :kind`;
  return compile(
    {
      key: { validator, lane },
      set: { watermark: duty, claimed: mine, attempt },
      condition: {
        text: buildBelowClauses(duty)
          .map((clause) => [isOpen, isSameKind, ...clause].join(' AND '))
          .join(' OR '),
        names: ['phase', 'watermark', 'kind', ...Object.keys(parts)],
        values: { open: 'open', kind: duty.kind, ...parts },
      },
    },
    table,
  );
};

export const compileRaising = (
  { validator, lane, attempt, version, watermark: raised }: RaiseRequest,
  table: string,
): UpdateItemCommandInput =>
  compile(
    {
      key: { validator, lane },
      set: { watermark: raised, claimed: null, attempt },
      condition: {
        text: '#phase = :open AND #version = :seen',
        names: ['phase'],
        values: { open: 'open', seen: version },
      },
    },
    table,
  );

export const compileClosing = (
  { validator, lane, attempt }: CloseRequest,
  table: string,
): UpdateItemCommandInput =>
  compile(
    {
      key: { validator, lane },
      set: { phase: 'closed', attempt },
      // Stryker disable next-line ArrayDeclaration: equivalent because the update names the phase too
      condition: { text: '#phase = :open', names: ['phase'], values: { open: 'open' } },
    },
    table,
  );

export interface ReserveRequest extends ArbiterKey {
  /** Names the node. Nothing else writes to a closed arbiter, so it stays. */
  readonly attempt: AttemptId;
  readonly version: number;
}

const compileReserving = (
  { validator, lane, attempt, version }: ReserveRequest,
  table: string,
): UpdateItemCommandInput =>
  compile(
    {
      key: { validator, lane },
      set: { attempt },
      condition: {
        text: '#phase = :closed AND #version = :seen',
        names: ['phase'],
        values: { closed: 'closed', seen: version },
      },
    },
    table,
  );

// An unreadable arbiter stops every signer, so values are validated before they are written.
const asDefect = (what: string) => ({
  what,
  code: 'LeaseInvalid' as const,
  reason: 'OutputInvalid' as const,
  fix: 'This is a bug in Baton. Please report it.',
});

export class ArbiterStore {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** A consistent read. @throws BatonError LeaseUnreachable or LeaseInvalid. */
  read(validator: ValidatorId, signal?: AbortSignal, lane?: Lane): Promise<Arbiter | undefined> {
    return readParsed(this.#table, itemKeys.arbiter(validator, lane), arbiter, signal, {
      validator,
      lane,
    });
  }

  /**
   * Creates the arbiter with its starting watermark, unless one exists. Never throws: an error is
   * `unknown`.
   */
  async open(opening: OpenRequest, signal?: AbortSignal): Promise<ArbiterOutcome | UnknownOutcome> {
    const write = () => {
      parseWith(watermark, opening.startingWatermark, asDefect('Open'));
      return compileOpening(opening, this.#table.table);
    };
    const response = await this.#send(opening, write, signal);
    if ('outcome' in response) return response;
    return response.accepted
      ? { outcome: 'done', item: response.item, earlier: false }
      : resolveRefusedOpen(response.item, opening);
  }

  /**
   * Claims one duty with a single request and no retry. Never throws: an error is `unknown`, and
   * then no signature may be released.
   */
  async claim(claim: DutyClaim, signal?: AbortSignal): Promise<ClaimOutcome | UnknownOutcome> {
    const write = () => {
      parseWith(watermark, claim.duty, asDefect('Claim'));
      parseWith(claimedSignature, claim.claimed, asDefect('Claim'));
      return compileClaim(claim, this.#table.table);
    };
    const response = await this.#send(claim, write, signal);
    if ('outcome' in response) return response;
    const resolved = resolveRefusedClaim(response.item, claim);
    if (!response.accepted) return resolved;
    // The stored claim must equal the one that was sent, because it is all that the other signers
    // will see.
    if (resolved.outcome !== 'repeat' || resolved.claimed.signature !== claim.claimed.signature) {
      return { outcome: 'unknown', cause: new Error('DynamoDB returned another claim') };
    }
    return { outcome: 'won', item: response.item, claimed: resolved.claimed };
  }

  /** Raises the watermark of a restored arbiter. Never throws: an error is `unknown`. */
  async raise(
    raising: RaiseRequest,
    signal?: AbortSignal,
  ): Promise<ArbiterOutcome | UnknownOutcome> {
    const write = () => {
      parseWith(watermark, raising.watermark, asDefect('Raise'));
      return compileRaising(raising, this.#table.table);
    };
    const response = await this.#send(raising, write, signal);
    if ('outcome' in response) return response;
    return response.accepted
      ? { outcome: 'done', item: response.item, earlier: false }
      : { outcome: 'refused', found: response.item };
  }

  /**
   * Closes the arbiter permanently, which fences all signers. Never throws: an error is `unknown`.
   */
  async close(
    closing: CloseRequest,
    signal?: AbortSignal,
  ): Promise<ArbiterOutcome | UnknownOutcome> {
    const response = await this.#send(
      closing,
      () => compileClosing(closing, this.#table.table),
      signal,
    );
    if ('outcome' in response) return response;
    if (!response.accepted) return resolveRefusedClose(response.item);
    if (response.item.phase !== 'closed') {
      return {
        outcome: 'unknown',
        cause: new Error('DynamoDB returned an arbiter that is still open'),
      };
    }
    return { outcome: 'done', item: response.item, earlier: false };
  }

  /**
   * Records in a closed arbiter which node takes the key back. Never throws: an error is `unknown`.
   */
  async reserve(
    request: ReserveRequest,
    signal?: AbortSignal,
  ): Promise<ArbiterOutcome | UnknownOutcome> {
    const write = () => compileReserving(request, this.#table.table);
    const response = await this.#send(request, write, signal);
    if ('outcome' in response) return response;
    return response.accepted
      ? { outcome: 'done', item: response.item, earlier: false }
      : { outcome: 'refused', found: response.item };
  }

  async #send(
    { validator, lane }: ArbiterKey,
    write: () => UpdateItemCommandInput,
    signal: AbortSignal | undefined,
  ): Promise<
    | { accepted: true; item: Arbiter }
    | { accepted: false; item: Arbiter | undefined }
    | UnknownOutcome
  > {
    const parse = (item: Item): Arbiter =>
      fromItem(item, arbiter, itemKeys.arbiter(validator, lane), { validator, lane });
    try {
      const { Attributes } = await this.#table.client.send(
        new UpdateItemCommand(write()),
        withSignal(signal),
      );
      if (!Attributes) return { outcome: 'unknown', cause: new Error('DynamoDB returned no item') };
      return { accepted: true, item: parse(Attributes) };
    } catch (cause) {
      if (!(cause instanceof ConditionalCheckFailedException)) return { outcome: 'unknown', cause };
      try {
        return { accepted: false, item: cause.Item && parse(cause.Item) };
      } catch (invalid) {
        return { outcome: 'unknown', cause: invalid };
      }
    }
  }
}
