/**
 * Adds a note to a 64-bit little-endian ELF executable, which is where Node looks for an embedded
 * application. It appends a new program header table with two more segments: a loadable one that
 * contains the table and the note, and one that describes the note. Anything that is not loaded,
 * such as symbols, is dropped.
 */

const headerBytes = 64;
const entryBytes = 56;
const loadSegment = 1;
const noteSegment = 4;
const headerTableSegment = 6;
/** The largest page size of any platform that Node is built for. */
const pageBytes = 65_536;

interface Segment {
  readonly type: number;
  readonly flags: number;
  readonly offset: number;
  readonly address: number;
  readonly fileBytes: number;
  readonly memoryBytes: number;
  readonly align: number;
}

const roundUp = (value: number, step: number): number => Math.ceil(value / step) * step;

const readSegment = (elf: Buffer, position: number): Segment => ({
  type: elf.readUInt32LE(position),
  flags: elf.readUInt32LE(position + 4),
  offset: Number(elf.readBigUInt64LE(position + 8)),
  address: Number(elf.readBigUInt64LE(position + 16)),
  fileBytes: Number(elf.readBigUInt64LE(position + 32)),
  memoryBytes: Number(elf.readBigUInt64LE(position + 40)),
  align: Number(elf.readBigUInt64LE(position + 48)),
});

const writeSegment = (target: Buffer, position: number, segment: Segment): void => {
  target.writeUInt32LE(segment.type, position);
  target.writeUInt32LE(segment.flags, position + 4);
  [
    segment.offset,
    segment.address,
    segment.address,
    segment.fileBytes,
    segment.memoryBytes,
    segment.align,
  ].forEach((value, index) => {
    target.writeBigUInt64LE(BigInt(value), position + 8 + index * 8);
  });
};

const encodeNote = (name: string, content: Buffer): Buffer => {
  const paddedName = Buffer.alloc(roundUp(name.length + 1, 4));
  paddedName.write(name);
  const header = Buffer.alloc(12);
  header.writeUInt32LE(name.length + 1, 0);
  header.writeUInt32LE(content.length, 4);
  return Buffer.concat([
    header,
    paddedName,
    content,
    Buffer.alloc(roundUp(content.length, 4) - content.length),
  ]);
};

/** @throws Error if the file is not a complete 64-bit little-endian ELF executable. */
export const addNote = (
  elf: Buffer,
  { name, content }: { readonly name: string; readonly content: Buffer },
): Buffer => {
  if (
    elf.length < headerBytes ||
    elf.readUInt32BE(0) !== 0x7f454c46 ||
    elf[4] !== 2 ||
    elf[5] !== 1
  ) {
    throw new Error('expected an ELF program of 64 bits, little-endian');
  }
  const tableOffset = Number(elf.readBigUInt64LE(32));
  const segments = Array.from({ length: elf.readUInt16LE(56) }, (_, index) =>
    readSegment(elf, tableOffset + index * entryBytes),
  );
  const loads = segments.filter(({ type }) => type === loadSegment);
  const [first] = loads;
  if (!first || loads.some(({ offset, fileBytes }) => offset + fileBytes > elf.length)) {
    throw new Error('the ELF program is cut off');
  }
  // Older kernels compute the address of the program header table from the first segment's
  // difference between address and file offset, so the new segment keeps the same difference.
  const base = first.address - first.offset;
  const endOfFile = Math.max(...loads.map(({ offset, fileBytes }) => offset + fileBytes));
  const endOfMemory =
    Math.max(...loads.map(({ address, memoryBytes }) => address + memoryBytes)) - base;
  const offset = roundUp(Math.max(endOfFile, endOfMemory), pageBytes);
  const tableBytes = (segments.length + 2) * entryBytes;
  const noteOffset = roundUp(tableBytes, 16);
  const body = encodeNote(name, content);
  const result = Buffer.alloc(offset + noteOffset + body.length);
  elf.copy(result, 0, 0, endOfFile);
  body.copy(result, offset + noteOffset);
  const newSegment = (type: number, position: number, bytes: number, align: number): Segment => ({
    ...{
      type,
      flags: 4,
      offset: offset + position,
      address: base + offset + position,
      fileBytes: bytes,
      memoryBytes: bytes,
      align,
    },
  });
  // Loadable segments must be sorted by address, and the table's own entry must precede them.
  const last = segments.findLastIndex(({ type }) => type === loadSegment);
  const allSegments = [
    ...segments
      .slice(0, last + 1)
      .map((segment) =>
        segment.type === headerTableSegment
          ? newSegment(headerTableSegment, 0, tableBytes, 8)
          : segment,
      ),
    newSegment(loadSegment, 0, noteOffset + body.length, pageBytes),
    ...segments.slice(last + 1),
    newSegment(noteSegment, noteOffset, body.length, 4),
  ];
  allSegments.forEach((segment, index) => {
    writeSegment(result, offset + index * entryBytes, segment);
  });
  result.writeBigUInt64LE(BigInt(offset), 32);
  result.writeUInt16LE(allSegments.length, 56);
  // Clear the section headers, which were in the part of the file that was dropped.
  result.writeBigUInt64LE(0n, 40);
  result.writeUInt16LE(0, 60);
  result.writeUInt16LE(0, 62);
  return result;
};
