/** The seeds of a test's random runs. BATON_SEEDS=FROM-TO selects others. */
export const listSeeds = (usual: string): number[] => {
  const [first = 1, last = first] = (process.env['BATON_SEEDS'] ?? usual).split('-').map(Number);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
};
