import type { DeployTarget } from '../../io/samconfig.ts';

export interface DeploySettings extends DeployTarget {
  readonly email?: string | undefined;
}

const emailComment = [
  '# Each plain `sam deploy` sets this address again, so change it here.',
  '# --save-params replaces this line; the stack then keeps the address that it has.',
];

/**
 * Fills in the samconfig.toml that Baton ships. The address is the only parameter that it adds,
 * because each deployment resets every parameter that the file names.
 */
export const fillSamconfig = (
  shipped: string,
  { region, stack, email }: DeploySettings,
): string => {
  let text = shipped;
  if (stack !== undefined) {
    text = text.replaceAll(/^(stack_name|s3_prefix) = "baton/gm, `$1 = "${stack}`);
  }
  if (email) {
    const lines = [...emailComment, `parameter_overrides = "AlertEmail=\\"${email}\\""`];
    text = text.replace(
      /^\[default\.deploy\.parameters\]\n(.+\n)*/m,
      (table) => `${table}${lines.join('\n')}\n`,
    );
  }
  if (region !== undefined) {
    // In the global table, `sam delete` and `sam logs` find it too.
    text = text.replaceAll(
      /^\[(\w+)\.deploy\.parameters\]$/gm,
      `[$1.global.parameters]\nregion = "${region}"\n\n$&`,
    );
  }
  return text;
};
