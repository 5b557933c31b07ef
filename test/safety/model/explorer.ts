/**
 * An explicit-state model checker. It visits every state that any order of steps can reach, breadth
 * first, so the first violation found has a shortest path. States are compared by their exact
 * encoding, never by a hash that could collide.
 */

export interface Step<S> {
  /** Called only when a counterexample is printed. */
  readonly describe: () => string;
  readonly to: S;
  /** The violation that this step itself commits, if any. */
  readonly wrong?: string | null;
  /**
   * For the liveness check. `trouble` is a fault or a timeout. `operator` is an action that an
   * operator starts. `resort` is the last resort when no proof is available. Any other step
   * eventually happens on its own.
   */
  readonly kind?: StepKind;
}

export type StepKind = 'trouble' | 'operator' | 'resort' | 'itself';

export interface Model<S> {
  readonly name: string;
  readonly initial: S;
  steps(state: S): Step<S>[];
  /** Describes the invariant that the state violates, or returns null. */
  wrong(state: S): string | null;
  encode(state: S): string;
}

export interface Bounds {
  readonly maxStates: number;
}

export interface Counterexample {
  readonly steps: readonly string[];
  readonly wrong: string;
}

export interface ExploreResult {
  readonly states: number;
  readonly transitions: number;
  /** The longest of the shortest paths to a state. */
  readonly depth: number;
  /** True if every reachable state was visited. */
  readonly complete: boolean;
  readonly counterexample: Counterexample | null;
}

/** For each state, the state and step from which it was first reached, in growable typed arrays. */
class ParentLinks {
  #parents = new Int32Array(1 << 16);
  #ordinals = new Uint16Array(1 << 16);
  length = 0;

  add(parent: number, ordinal: number): number {
    if (this.length === this.#parents.length) {
      const parents = new Int32Array(this.length * 2);
      const ordinals = new Uint16Array(this.length * 2);
      parents.set(this.#parents);
      ordinals.set(this.#ordinals);
      [this.#parents, this.#ordinals] = [parents, ordinals];
    }
    this.#parents[this.length] = parent;
    this.#ordinals[this.length] = ordinal;
    this.length += 1;
    return this.length - 1;
  }

  /** The ordinals of the steps that lead to this state. */
  to(index: number): number[] {
    const path: number[] = [];
    for (let current = index; current > 0; current = this.#parents[current] ?? 0)
      path.unshift(this.#ordinals[current] ?? 0);
    return path;
  }
}

const replayPath = <S>(model: Model<S>, path: readonly number[]): string[] => {
  const descriptions: string[] = [];
  let state = model.initial;
  for (const ordinal of path) {
    const step = model.steps(state)[ordinal];
    if (!step) {
      throw new Error(`${model.name}: the steps of a state are not the same when asked for again`);
    }
    descriptions.push(step.describe());
    state = step.to;
  }
  return descriptions;
};

/**
 * Explores until every state is visited, a violation is found, or the bound is reached. Calls
 * `onState` once for each state.
 */
export const explore = <S>(
  model: Model<S>,
  bounds: Bounds,
  onState?: (state: S, index: number) => void,
): ExploreResult => {
  const visited = new Set([model.encode(model.initial)]);
  const trail = new ParentLinks();
  trail.add(0, 0);
  let [layer, first, depth, transitions] = [[model.initial], 0, 0, 0];
  const withCounterexample = (path: readonly number[], violation: string): ExploreResult => ({
    states: visited.size,
    transitions,
    depth: path.length,
    complete: false,
    counterexample: { steps: replayPath(model, path), wrong: violation },
  });
  const initialViolation = model.wrong(model.initial);
  if (initialViolation !== null) return withCounterexample([], initialViolation);
  onState?.(model.initial, 0);
  while (layer.length > 0) {
    const next: S[] = [];
    const nextFirst = trail.length;
    for (const [offset, state] of layer.entries()) {
      const from = first + offset;
      for (const [ordinal, step] of model.steps(state).entries()) {
        transitions += 1;
        if (step.wrong) return withCounterexample([...trail.to(from), ordinal], step.wrong);
        const key = model.encode(step.to);
        if (visited.has(key)) continue;
        if (visited.size >= bounds.maxStates) {
          return {
            states: visited.size,
            transitions,
            depth,
            complete: false,
            counterexample: null,
          };
        }
        visited.add(key);
        const index = trail.add(from, ordinal);
        const violation = model.wrong(step.to);
        if (violation !== null) return withCounterexample(trail.to(index), violation);
        onState?.(step.to, index);
        next.push(step.to);
      }
    }
    if (next.length > 0) depth += 1;
    [layer, first] = [next, nextFirst];
  }
  return { states: visited.size, transitions, depth, complete: true, counterexample: null };
};

/** Formats the counterexample as numbered steps. */
export const formatCounterexample = ({ steps, wrong: violation }: Counterexample): string =>
  [
    ...steps.map((step, index) => `${String(index + 1).padStart(3)}. ${step}`),
    `  ⇒  ${violation}`,
  ].join('\n');
