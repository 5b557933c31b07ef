/** The options that every command accepts. */
export interface GlobalOptions {
  readonly json: boolean;
  readonly verbose: boolean;
  readonly stack?: string;
  readonly region?: string;
  readonly profile?: string;
  readonly settings?: string;
}

/** Commands that also work without a stack call AWS only if one is specified. */
export const isStackSpecified = ({ stack, settings }: GlobalOptions): boolean =>
  (stack ?? settings ?? process.env['BATON_STACK'] ?? process.env['BATON_KMS_KEY']) !== undefined;
