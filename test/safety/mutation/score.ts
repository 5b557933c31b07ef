/** One mutant as Stryker judged it. */
export interface Mutant {
  readonly file: string;
  readonly line: number;
  readonly status: string;
  readonly mutatorName: string;
  readonly replacement: string;
}

export interface Count {
  readonly mutants: number;
  readonly killed: number;
  readonly timeout: number;
  /** Not noticed by any test, covered or not. */
  readonly survived: number;
  /** Taken out by a proof beside the code. */
  readonly equivalent: number;
  /** No test could even be loaded: noticed, but by no assertion, so it counts neither way. */
  readonly broken: number;
}

export const countMutants = (mutants: readonly Pick<Mutant, 'status'>[]): Count => {
  const countByStatus = (...statuses: string[]): number =>
    mutants.filter(({ status }) => statuses.includes(status)).length;
  return {
    mutants: mutants.length,
    killed: countByStatus('Killed'),
    timeout: countByStatus('Timeout'),
    survived: countByStatus('Survived', 'NoCoverage'),
    equivalent: countByStatus('Ignored'),
    broken: countByStatus('RuntimeError', 'CompileError'),
  };
};

/** Percent of the mutants that were noticed, of those that could be. */
export const computeScore = ({ killed, timeout, survived }: Count): number => {
  const evaluated = killed + timeout + survived;
  return evaluated === 0 ? 100 : ((killed + timeout) / evaluated) * 100;
};

/** In a conditional expression, Prettier puts the comment after the `?` or `:`. */
const proof =
  /^\s*([?:] )?\/\/ Stryker disable next-line (?!all\b)[A-Za-z]+(,[A-Za-z]+)*: equivalent because .{20,}$/;

/** Exceptions that are no proof, stand for more than one line, or take nothing out any more. */
export const proofFaults = (file: string, source: string, mutants: readonly Mutant[]): string[] =>
  source.split('\n').flatMap((text, index) => {
    if (!text.includes('Stryker disable')) return [];
    const at = `${file}:${index + 1}`;
    if (!proof.test(text)) {
      return [
        `${at} is no proof: expected "// Stryker disable next-line Mutator: equivalent because …"`,
      ];
    }
    const used = mutants.some(({ line, status }) => status === 'Ignored' && line === index + 2);
    return used ? [] : [`${at} takes no mutant out: remove it`];
  });
