import { z } from 'zod';
import { isRecord } from '../../../core/config/chain-rules.ts';
import { node } from '../../../core/config/config.ts';
import { FieldError, type FieldPath } from '../../../core/config/field-error.ts';
import { readJson } from '../../../core/config/json-text.ts';
import { parseFields } from '../../../core/config/parse-fields.ts';
import { companionUnit, maxCompanions } from '../../../core/guard/companions.ts';
import { launches } from '../../../core/guard/launches.ts';
import { validatorId } from '../../../core/safety/ids.ts';

/** The answers to `baton init`, from a terminal or from a JSON file. */

/** The validator's own systemd unit, as guard/install.sh takes it. */
export const unit = z.string().regex(/^[A-Za-z0-9@._-]{1,100}\.service$/, 'expected NAME.service');
/** The socket on which a CometBFT node waits for its signer. */
export const socket = z
  .string()
  .regex(
    /^\/(?!tmp\/|var\/tmp\/)\S{1,100}$/,
    'expected a path in a folder that only the node’s user may write to',
  );

/** systemctl adds `.service` too, unless the name ends with another type of unit. */
export const unitAnswer = z
  .string()
  .transform((name) => (/\.(service|socket|target|timer)$/.test(name) ? name : `${name}.service`))
  .pipe(unit);

export const companions = z.array(unitAnswer.pipe(companionUnit)).max(maxCompanions);

export const feeRecipients = z
  .array(z.string().regex(/^0x[0-9a-fA-F]{40}$/, 'expected 0x and 40 hex digits'))
  .min(1, 'expected at least one address')
  .max(1_000);

const guardSettings = z.record(z.string(), z.unknown());

/** These go into the guards' files and the next steps, not into validators.yaml. */
export const installFields = {
  unit: unitAnswer.optional(),
  companions: companions.optional(),
  launches: launches.optional(),
  socket: socket.optional(),
  feeRecipients: feeRecipients.optional(),
  /** Fields of `chain` for every guard, and for single guards by the name of their node. */
  guard: guardSettings.optional(),
  guards: z.record(z.string(), guardSettings).optional(),
};
export type InstallAnswers = z.infer<z.ZodObject<typeof installFields>>;

export const draftNode = node.partial({ id: true, principal: true });

const validatorAnswers = z.strictObject({
  validator: z.record(z.string(), z.unknown()),
  singleOperator: z.boolean().optional(),
  ...installFields,
});
const nodeAnswers = z.strictObject({
  node: z.strictObject({ validator: validatorId, ...draftNode.shape }),
  /** Adds `attested` to the validator's evidence. */
  attest: z.boolean().optional(),
  ...installFields,
});

/**
 * Either a `validator` as in validators.yaml, or a `node` with the id of the validator that it
 * joins.
 */
export type InitAnswers = z.infer<typeof validatorAnswers> | z.input<typeof nodeAnswers>;

/** From a field of the validators.yaml that the answers make, to the answer that gave it. */
const toAnswerPath = (answers: InitAnswers, path: FieldPath): FieldPath => {
  if (path[0] !== 'validators') return path;
  if ('validator' in answers) return ['validator', ...path.slice(2)];
  return ['node', ...(path[2] === 'nodes' ? path.slice(4) : [])];
};

/**
 * Parses an answers file and uses it, so that an error of either step gets its line and column.
 * @throws BatonError InputInvalid, or what `use` throws.
 */
export const withAnswers = <T>(text: string, file: string, use: (answers: InitAnswers) => T): T =>
  readJson({ file, text, code: 'InputInvalid', field: '--answers' }, (value) => {
    const schema = isRecord(value) && 'node' in value ? nodeAnswers : validatorAnswers;
    const answers = parseFields(schema, value, { what: file, code: 'InputInvalid' });
    try {
      return use(answers);
    } catch (error) {
      if (!(error instanceof FieldError)) throw error;
      const { code, message, fix, reason, field, path } = error;
      throw new FieldError(code, message, {
        fix,
        reason,
        field,
        path: toAnswerPath(answers, path),
      });
    }
  });
