import * as z from 'zod';
import { toOneLine } from '../safety/text.ts';
import { watermark } from '../safety/watermark.ts';

const path = z.string().overwrite(toOneLine).max(1_000);

export const maxKeyFiles = 20;

/** Whether the node's client can sign without its guard. */
const keyInventory = z.discriminatedUnion('state', [
  z.object({ state: z.enum(['own', 'none']) }),
  z.object({
    state: z.literal('unknown'),
    cause: path,
    fix: path,
    /** The client would load some other key. Released commands reject a further `state`. */
    isForeign: z.boolean().optional(),
  }),
]);

/** What a node found when it searched its disk for the validator's key. Never the key itself. */
export const keyFiles = z.object({
  /**
   * - `pending`: the validator on this node has its own key, or is not bound to its guard.
   * - `reversible`: the hand-over kept the key, so `--hand-back` can make this node sign again.
   * - `none`: the node signs only through its guard.
   */
  handOver: z.enum(['pending', 'reversible', 'none']),
  /** Guards before 0.4.0 report none. */
  inventory: keyInventory.optional(),
  /** What the client signed before its hand-over. An enrolment starts above it. */
  lastDuty: watermark.optional(),
  /** The validator's unit, for the commands that the operator must type. */
  unit: path,
  files: z
    .array(
      z.object({
        path,
        /**
         * - `loaded`: the validator loads it, and the hand-over removes it.
         * - `kept`: the hand-over moved it here.
         * - `copy`: any other file with the validator's key.
         * - `possible`: a key file whose public key cannot be read.
         */
        role: z.enum(['loaded', 'kept', 'copy', 'possible']),
      }),
    )
    .max(maxKeyFiles),
  /** The folders that were searched. Empty if Baton cannot recognise this chain's keys. */
  searched: z.array(path).max(maxKeyFiles),
  /** False if the search reached a limit, or could not read something. */
  isComplete: z.boolean(),
  /** Why it is not complete. Guards before 0.5.0 report neither this nor `omitted`. */
  failure: path.optional(),
  /** How many copies and possible copies did not fit into `files`. */
  omitted: z.number().optional(),
});
export type KeyFiles = z.infer<typeof keyFiles>;

/** A file's name as its client knows it. The hand-over keeps each file as `NUMBER-NAME`. */
export const getOriginalName = (file: string): string =>
  file.replace(/^(.*\/)?hand-over\/\d+-(?=[^/]+$)|^.*\//s, '');

/** The installer's command on a node. */
export const formatInstallerCommand = (
  { validator, unit }: { readonly validator: string; readonly unit: string },
  option: string,
): string =>
  `sudo /opt/baton/${validator}/current/install.sh --validator ${validator} --unit ${unit} ${option}`;

/** The hand-over prints this line. `baton protect` enrols the validator itself, and leaves it out. */
export const enrolmentAdvice =
  'Next: baton apply validators.yaml --wait enrols the validator, or is already doing so.';
