/** The options before or after any command. */
export interface GlobalOptions {
  readonly json: boolean;
  readonly verbose: boolean;
  readonly stack?: string;
  readonly region?: string;
  readonly profile?: string;
  readonly settings?: string;
}

/**
 * True when somebody has said which stack is meant. Commands that can do without one ask AWS only
 * then.
 */
export const namesStack = ({ stack, settings }: GlobalOptions): boolean =>
  (stack ?? settings ?? process.env['BATON_STACK'] ?? process.env['BATON_KMS_KEY']) !== undefined;
