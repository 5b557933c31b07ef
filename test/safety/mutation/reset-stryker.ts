/** Runs before each test file in the reused thread, and clears what earlier files left behind. */

interface StrykerState {
  activeMutant?: string;
  mutantCoverage?: { perTest: object };
}

const state = (Reflect.get(globalThis, '__stryker__') ?? {}) as StrykerState;

// The last mutant must not change the modules and fixtures that load now.
delete state.activeMutant;

// Stryker sends the coverage after each file, and would send that of all earlier files again.
if (state.mutantCoverage) state.mutantCoverage.perTest = {};

// Vitest would read source maps for the stack of every failed test, and nobody sees these stacks.
Error.stackTraceLimit = 0;
