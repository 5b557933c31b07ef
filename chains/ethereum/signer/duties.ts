import * as z from 'zod';
import { envelope, envelopeRoot } from './envelope.ts';
import { byteList, count, hexBytes, root, signature, uint64 } from './fields.ts';
import {
  bitlistRoot,
  byteListRoot,
  bytesOf,
  containerRoot,
  progressiveBitlistRoot,
  progressiveContainerRoot,
  uint64Root,
  vectorRoot,
} from './ssz.ts';

/**
 * What a validator client asks to have signed, in the bodies of Web3Signer's API, and the root of
 * each by the consensus specification.
 */

const bits = z.string().regex(/^0x([0-9a-fA-F]{2}){1,20000}$/);

const checkpoint = z.object({ epoch: count, root });
const attestationData = z.object({
  slot: count,
  index: uint64,
  beacon_block_root: root,
  source: checkpoint,
  target: checkpoint,
});
const header = z.object({
  slot: count,
  proposer_index: uint64,
  parent_root: root,
  state_root: root,
  body_root: root,
});
const aggregate = z.object({
  aggregation_bits: bits,
  data: attestationData,
  signature,
  committee_bits: hexBytes(8).optional(),
});
const aggregateAndProof = z.object({
  aggregator_index: uint64,
  aggregate,
  selection_proof: signature,
});
const contribution = z.object({
  slot: count,
  beacon_block_root: root,
  subcommittee_index: uint64,
  aggregation_bits: z.string().regex(/^0x([0-9a-fA-F]{2}){1,32}$/),
  signature,
});

/**
 * Only the header of a block can be checked without its fork's whole format; clients send it since
 * Bellatrix.
 */
const beaconBlock = z.object({ version: z.string().max(20), block_header: header });

const authBytes = 4_096;
/** A later fork may give the same fields another root, so only this one is signed. */
const ofGloas = <S extends z.ZodType>(data: S) =>
  z.object({ version: z.string().regex(/^gloas$/i), data });

const duty = z.discriminatedUnion('type', [
  z.object({ type: z.literal('ATTESTATION'), attestation: attestationData }),
  z.object({ type: z.literal('BLOCK_V2'), beacon_block: beaconBlock }),
  z.object({ type: z.literal('AGGREGATION_SLOT'), aggregation_slot: z.object({ slot: count }) }),
  z.object({ type: z.literal('AGGREGATE_AND_PROOF'), aggregate_and_proof: aggregateAndProof }),
  z.object({
    type: z.literal('AGGREGATE_AND_PROOF_V2'),
    aggregate_and_proof: z.object({
      version: z.string().max(20).optional(),
      data: aggregateAndProof,
    }),
  }),
  z.object({ type: z.literal('RANDAO_REVEAL'), randao_reveal: z.object({ epoch: count }) }),
  z.object({
    type: z.literal('SYNC_COMMITTEE_MESSAGE'),
    sync_committee_message: z.object({ beacon_block_root: root, slot: count }),
  }),
  z.object({
    type: z.literal('SYNC_COMMITTEE_SELECTION_PROOF'),
    sync_aggregator_selection_data: z.object({ slot: count, subcommittee_index: uint64 }),
  }),
  z.object({
    type: z.literal('SYNC_COMMITTEE_CONTRIBUTION_AND_PROOF'),
    contribution_and_proof: z.object({
      aggregator_index: uint64,
      contribution,
      selection_proof: signature,
    }),
  }),
  z.object({
    type: z.literal('VALIDATOR_REGISTRATION'),
    validator_registration: z.object({
      fee_recipient: hexBytes(20),
      gas_limit: uint64,
      timestamp: uint64,
      pubkey: hexBytes(48),
    }),
  }),
  z.object({
    type: z.literal('VOLUNTARY_EXIT'),
    voluntary_exit: z.object({ epoch: count, validator_index: uint64 }),
  }),
  z.object({
    type: z.literal('PAYLOAD_ATTESTATION_MESSAGE'),
    payload_attestation_message: ofGloas(
      z.object({
        beacon_block_root: root,
        slot: count,
        payload_present: z.boolean(),
        blob_data_available: z.boolean(),
      }),
    ),
  }),
  z.object({
    type: z.literal('PROPOSER_PREFERENCES'),
    proposer_preferences: ofGloas(
      z.object({
        dependent_root: root,
        proposal_slot: count,
        validator_index: uint64,
        fee_recipient: hexBytes(20),
        target_gas_limit: uint64,
      }),
    ),
  }),
  z.object({
    type: z.literal('BUILDER_REQUEST_AUTH'),
    builder_request_auth: ofGloas(z.object({ data: byteList(authBytes), slot: count })),
  }),
  z.object({
    type: z.literal('EXECUTION_PAYLOAD_ENVELOPE'),
    execution_payload_envelope: ofGloas(envelope),
  }),
]);
export type SigningRequest = z.infer<typeof duty>;

/** It is signed for builders, under the genesis fork version, and names no chain. */
export const isForBuilders = ({ type }: SigningRequest): boolean =>
  type === 'VALIDATOR_REGISTRATION' || type === 'BUILDER_REQUEST_AUTH';

/** The address to which this signature tells builders to pay. */
export const feeRecipientOf = (of: SigningRequest): string | undefined => {
  if (of.type === 'VALIDATOR_REGISTRATION') return of.validator_registration.fee_recipient;
  return of.type === 'PROPOSER_PREFERENCES'
    ? of.proposer_preferences.data.fee_recipient
    : undefined;
};

const version = hexBytes(4);
export const forkInfo = z.object({
  fork: z.object({ previous_version: version, current_version: version, epoch: uint64 }),
  genesis_validators_root: root,
});

export const signRequest = z.intersection(
  duty,
  z.object({
    signingRoot: root.optional(),
    signing_root: root.optional(),
    fork_info: forkInfo.optional(),
  }),
);
export type SignRequest = z.infer<typeof signRequest>;

/**
 * What a duty is: its root, its domain, and the epoch by which the fork's version is chosen (null:
 * none, the genesis one).
 */
export interface Rooted {
  readonly objectRoot: Buffer;
  readonly domainType: string;
  readonly epoch: number | null;
}

const domains = {
  BLOCK_V2: '00000000',
  ATTESTATION: '01000000',
  RANDAO_REVEAL: '02000000',
  AGGREGATION_SLOT: '05000000',
  AGGREGATE_AND_PROOF: '06000000',
  AGGREGATE_AND_PROOF_V2: '06000000',
  SYNC_COMMITTEE_MESSAGE: '07000000',
  SYNC_COMMITTEE_SELECTION_PROOF: '08000000',
  SYNC_COMMITTEE_CONTRIBUTION_AND_PROOF: '09000000',
  VALIDATOR_REGISTRATION: '00000001',
  VOLUNTARY_EXIT: '04000000',
  EXECUTION_PAYLOAD_ENVELOPE: '0b000000',
  PAYLOAD_ATTESTATION_MESSAGE: '0c000000',
  PROPOSER_PREFERENCES: '0d000000',
  BUILDER_REQUEST_AUTH: '0b000001',
} as const satisfies Record<SigningRequest['type'], string>;

// 2048 members of a committee; since Electra of all 64 committees of a slot together.
const committeeBits = 2_048;
const allCommitteesBits = 131_072;

const checkpointRoot = (of: z.infer<typeof checkpoint>): Buffer =>
  containerRoot(uint64Root(of.epoch), bytesOf(of.root));

export const attestationRoot = (of: z.infer<typeof attestationData>): Buffer =>
  containerRoot(
    uint64Root(of.slot),
    uint64Root(of.index),
    bytesOf(of.beacon_block_root),
    checkpointRoot(of.source),
    checkpointRoot(of.target),
  );

const headerRoot = (of: z.infer<typeof header>): Buffer =>
  containerRoot(
    uint64Root(of.slot),
    uint64Root(of.proposer_index),
    bytesOf(of.parent_root),
    bytesOf(of.state_root),
    bytesOf(of.body_root),
  );

const aggregateRoot = (of: z.infer<typeof aggregate>): Buffer =>
  of.committee_bits === undefined
    ? containerRoot(
        bitlistRoot(of.aggregation_bits, committeeBits),
        attestationRoot(of.data),
        vectorRoot(of.signature),
      )
    : containerRoot(
        bitlistRoot(of.aggregation_bits, allCommitteesBits),
        attestationRoot(of.data),
        vectorRoot(of.signature),
        vectorRoot(of.committee_bits),
      );

/** Gloas keeps the fields of Electra, and hashes them in another way. */
const gloasAggregateRoot = (of: z.infer<typeof aggregate>): Buffer => {
  if (of.committee_bits === undefined) throw new RangeError('an aggregate without committee_bits');
  return progressiveContainerRoot(
    progressiveBitlistRoot(of.aggregation_bits, allCommitteesBits),
    attestationRoot(of.data),
    vectorRoot(of.signature),
    vectorRoot(of.committee_bits),
  );
};

const aggregateAndProofRoot = (of: z.infer<typeof aggregateAndProof>, fork = ''): Buffer =>
  containerRoot(
    uint64Root(of.aggregator_index),
    fork.toLowerCase() === 'gloas' ? gloasAggregateRoot(of.aggregate) : aggregateRoot(of.aggregate),
    vectorRoot(of.selection_proof),
  );

const contributionRoot = (of: z.infer<typeof contribution>): Buffer =>
  containerRoot(
    uint64Root(of.slot),
    bytesOf(of.beacon_block_root),
    uint64Root(of.subcommittee_index),
    vectorRoot(of.aggregation_bits),
    vectorRoot(of.signature),
  );

type RootedObject = Omit<Rooted, 'domainType'>;
type GloasRequest = Extract<
  SigningRequest,
  { type: `${'PAYLOAD' | 'PROPOSER' | 'BUILDER' | 'EXECUTION'}_${string}` }
>;

const gloasObjectOf = (of: GloasRequest, epochOf: (slot: number) => number): RootedObject => {
  switch (of.type) {
    case 'PAYLOAD_ATTESTATION_MESSAGE': {
      const { data } = of.payload_attestation_message;
      const objectRoot = containerRoot(
        bytesOf(data.beacon_block_root),
        uint64Root(data.slot),
        uint64Root(Number(data.payload_present)),
        uint64Root(Number(data.blob_data_available)),
      );
      return { objectRoot, epoch: epochOf(data.slot) };
    }
    case 'PROPOSER_PREFERENCES': {
      const { data } = of.proposer_preferences;
      const objectRoot = containerRoot(
        bytesOf(data.dependent_root),
        uint64Root(data.proposal_slot),
        uint64Root(data.validator_index),
        vectorRoot(data.fee_recipient),
        uint64Root(data.target_gas_limit),
      );
      return { objectRoot, epoch: epochOf(data.proposal_slot) };
    }
    case 'BUILDER_REQUEST_AUTH': {
      const { data, slot } = of.builder_request_auth.data;
      return {
        objectRoot: containerRoot(byteListRoot(data, authBytes), uint64Root(slot)),
        epoch: null,
      };
    }
    case 'EXECUTION_PAYLOAD_ENVELOPE': {
      const { data } = of.execution_payload_envelope;
      return { objectRoot: envelopeRoot(data), epoch: epochOf(data.payload.slot_number) };
    }
  }
};

const objectOf = (of: SigningRequest, epochOf: (slot: number) => number): RootedObject => {
  switch (of.type) {
    case 'PAYLOAD_ATTESTATION_MESSAGE':
    case 'PROPOSER_PREFERENCES':
    case 'BUILDER_REQUEST_AUTH':
    case 'EXECUTION_PAYLOAD_ENVELOPE':
      return gloasObjectOf(of, epochOf);
    case 'VOLUNTARY_EXIT': {
      const { epoch, validator_index: index } = of.voluntary_exit;
      return { objectRoot: containerRoot(uint64Root(epoch), uint64Root(index)), epoch };
    }
    case 'ATTESTATION':
      return { objectRoot: attestationRoot(of.attestation), epoch: of.attestation.target.epoch };
    case 'BLOCK_V2':
      return {
        objectRoot: headerRoot(of.beacon_block.block_header),
        epoch: epochOf(of.beacon_block.block_header.slot),
      };
    case 'AGGREGATION_SLOT':
      return {
        objectRoot: uint64Root(of.aggregation_slot.slot),
        epoch: epochOf(of.aggregation_slot.slot),
      };
    case 'AGGREGATE_AND_PROOF':
      return {
        objectRoot: aggregateAndProofRoot(of.aggregate_and_proof),
        epoch: epochOf(of.aggregate_and_proof.aggregate.data.slot),
      };
    case 'AGGREGATE_AND_PROOF_V2':
      return {
        objectRoot: aggregateAndProofRoot(
          of.aggregate_and_proof.data,
          of.aggregate_and_proof.version,
        ),
        epoch: epochOf(of.aggregate_and_proof.data.aggregate.data.slot),
      };
    case 'RANDAO_REVEAL':
      return { objectRoot: uint64Root(of.randao_reveal.epoch), epoch: of.randao_reveal.epoch };
    case 'SYNC_COMMITTEE_MESSAGE':
      return {
        objectRoot: bytesOf(of.sync_committee_message.beacon_block_root),
        epoch: epochOf(of.sync_committee_message.slot),
      };
    case 'SYNC_COMMITTEE_SELECTION_PROOF': {
      const { slot, subcommittee_index: index } = of.sync_aggregator_selection_data;
      return {
        objectRoot: containerRoot(uint64Root(slot), uint64Root(index)),
        epoch: epochOf(slot),
      };
    }
    case 'SYNC_COMMITTEE_CONTRIBUTION_AND_PROOF': {
      const {
        aggregator_index: index,
        contribution: part,
        selection_proof: proof,
      } = of.contribution_and_proof;
      return {
        objectRoot: containerRoot(uint64Root(index), contributionRoot(part), vectorRoot(proof)),
        epoch: epochOf(part.slot),
      };
    }
    case 'VALIDATOR_REGISTRATION': {
      const { fee_recipient: fee, gas_limit: gas, timestamp, pubkey } = of.validator_registration;
      return {
        objectRoot: containerRoot(
          vectorRoot(fee),
          uint64Root(gas),
          uint64Root(timestamp),
          vectorRoot(pubkey),
        ),
        epoch: null,
      };
    }
  }
};

export const rooted = (of: SigningRequest, epochOf: (slot: number) => number): Rooted => ({
  ...objectOf(of, epochOf),
  domainType: domains[of.type],
});

/**
 * The root that is signed: of the object and of the domain, which binds it to its kind, its fork
 * and its chain.
 */
export const signingRootOf = (of: {
  readonly duty: Rooted;
  readonly fork: z.infer<typeof forkInfo> | undefined;
  readonly genesisForkVersion: string;
  /** For exits. */
  readonly capellaForkVersion?: string | undefined;
}): Buffer => {
  const { objectRoot, domainType, epoch } = of.duty;
  // Registrations are for relays, on every fork alike.
  let forkVersion = of.genesisForkVersion;
  let chain: Buffer = Buffer.alloc(32);
  if (epoch !== null && of.fork !== undefined) {
    const { fork } = of.fork;
    forkVersion = BigInt(epoch) < BigInt(fork.epoch) ? fork.previous_version : fork.current_version;
    chain = bytesOf(of.fork.genesis_validators_root);
  }
  // EIP-7044: since Deneb an exit is signed under Capella's version, whichever fork the client names.
  if (domainType === domains.VOLUNTARY_EXIT) {
    if (of.capellaForkVersion === undefined) {
      throw new Error('the beacon node has not told CAPELLA_FORK_VERSION');
    }
    forkVersion = of.capellaForkVersion;
  }
  const forkDataRoot = containerRoot(vectorRoot(forkVersion), chain);
  const domain = Buffer.concat([bytesOf(domainType), forkDataRoot.subarray(0, 28)]);
  return containerRoot(objectRoot, domain);
};
