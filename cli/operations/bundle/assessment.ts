interface StateOutput {
  readonly name: unknown;
  readonly output: Readonly<Record<string, unknown>>;
}

/**
 * The output of Assess with the plan that a bundle records. An execution may plan again, so that is
 * the last plan before it took a term.
 */
export const findAssessment = (
  exits: readonly StateOutput[],
): StateOutput['output'] | undefined => {
  const taken = exits.findIndex(({ name, output }) => name === 'TakeTerm' && 'term' in output);
  return exits
    .slice(0, taken < 0 ? undefined : taken)
    .findLast(({ name, output }) => name === 'Assess' && 'plan' in output)?.output;
};
