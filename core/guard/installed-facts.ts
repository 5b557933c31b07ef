export const getGuardUnit = ({ validator }: { readonly validator: string }): string =>
  `baton-guard@${validator}.service`;

/** The facts about one validator that the installer leaves on a node, for the SSM documents. */
export const formatFacts = (options: {
  validator: string;
  unit: string;
  standbyRuns: boolean;
}): string =>
  [
    `VALIDATOR_UNIT=${options.unit}`,
    `GUARD_UNIT=${getGuardUnit(options)}`,
    `KEY_DIR=/run/baton/${options.validator}`,
    `WATERMARK_FILE=/var/lib/baton/${options.validator}/watermark.json`,
    `STANDBY_RUNS=${options.standbyRuns ? 'yes' : 'no'}`,
    '',
  ].join('\n');
