import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';

/** Reads the fields of a protobuf message without its schema. */

export type FieldReader = (reader: BinaryReader, wire: WireType) => void;

/** Reads a message, and skips unknown fields as protobuf requires. */
export const readFields = (
  bytes: Uint8Array,
  fields: Readonly<Record<number, FieldReader>>,
): void => {
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) {
    const [field, wire] = reader.tag();
    const read = fields[field];
    if (read) read(reader, wire);
    // `skip` would accept a varint of any length.
    else if (wire === WireType.Varint) reader.uint64();
    else reader.skip(wire, field);
  }
};

const requireWireType = (wire: WireType, expected: WireType): void => {
  if (wire !== expected) throw new Error(`wire type ${wire} where ${expected} was expected`);
};
export const stringField =
  (set: (value: string) => void): FieldReader =>
  (reader, wire) => {
    requireWireType(wire, WireType.LengthDelimited);
    set(reader.string());
  };
export const bytesField =
  (set: (value: Uint8Array) => void): FieldReader =>
  (reader, wire) => {
    requireWireType(wire, WireType.LengthDelimited);
    set(reader.bytes());
  };
export const int64Field =
  (set: (value: bigint) => void): FieldReader =>
  (reader, wire) => {
    requireWireType(wire, WireType.Varint);
    set(BigInt(reader.int64()));
  };
export const int32Field =
  (set: (value: number) => void): FieldReader =>
  (reader, wire) => {
    requireWireType(wire, WireType.Varint);
    set(reader.int32());
  };

/** The last second of the year 9999, as for a tombstone. */
const maxSeconds = 253_402_300_799;

/** In whole seconds, as epoch milliseconds. */
export const timestampField = (set: (epochMs: number) => void): FieldReader =>
  bytesField((time) =>
    readFields(time, {
      1: int64Field((seconds) => set(Math.min(maxSeconds, Math.max(0, Number(seconds))) * 1_000)),
    }),
  );
