import { z } from 'zod';
import { node } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { parseWith } from '../../core/parse.ts';
import { validatorId } from '../../core/safety/ids.ts';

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

/** Used only in the next steps that `init` prints, not in validators.yaml. */
const installFields = { unit: unit.optional(), socket: socket.optional() };

export const draftNode = node.partial({ id: true, principal: true });

const validatorAnswers = z.strictObject({
  validator: z.record(z.string(), z.unknown()),
  ...installFields,
});
const nodeAnswers = z.strictObject({
  node: z.strictObject({ validator: validatorId, ...draftNode.shape }),
  ...installFields,
});

/**
 * Either a `validator` as in validators.yaml, or a `node` with the id of the validator that it
 * joins.
 */
export type InitAnswers = z.infer<typeof validatorAnswers> | z.infer<typeof nodeAnswers>;

/** @throws BatonError InputInvalid, which names the invalid field. */
export const parseAnswers = (text: string, file: string): InitAnswers => {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw new BatonError('InputInvalid', `${file} is not JSON`, {
      cause,
      field: '--answers',
      fix: 'Give {"validator": {…}} or {"node": {…}}.',
    });
  }
  const schema =
    value !== null && typeof value === 'object' && 'node' in value ? nodeAnswers : validatorAnswers;
  return parseWith(schema, value, { what: file, code: 'InputInvalid' });
};
