export const getGuardUnit = ({ validator }: { readonly validator: string }): string =>
  `baton-guard@${validator}.service`;

export const getRestartCommand = (validator: string): string =>
  `sudo systemctl restart ${getGuardUnit({ validator })}`;

/** It leaves a running guard alone. */
export const getStartCommand = (validator: string): string =>
  `sudo systemctl start ${getGuardUnit({ validator })}`;

/** For a guard that a fence may have masked. */
export const getUnmaskCommand = (validator: string): string =>
  `sudo systemctl unmask ${getGuardUnit({ validator })} && ${getRestartCommand(validator)}`;

export const getLogCommand = (validator: string): string =>
  `sudo journalctl -u ${getGuardUnit({ validator })} -n 50`;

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
