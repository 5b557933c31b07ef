import {
  parse,
  type Case,
  type Command as CommandNode,
  type For,
  type If,
  type SyntaxNode,
  type While,
} from 'unbash';
import { readClientFile } from '../../adapters/os/client-files.ts';
import {
  findHome,
  isUnknown,
  locate,
  removeDuplicates,
  toGap,
  type Command,
  type Findings,
} from './command.ts';
import { applyBuiltin, assign, assignDefaults, forgetAll } from './shell-builtins.ts';
import { decideExpression, decideMatch, negate } from './shell-conditions.ts';
import {
  exportVariable,
  forgetVariables,
  getVariable,
  limitPaths,
  mergePaths,
  setVariable,
  type ShellState,
} from './shell-state.ts';
import { expandText, expandWord } from './shell-words.ts';

/**
 * Lists the commands that a shell script may run, without running any. Where a condition cannot be
 * decided, it follows both branches.
 */

/** Ends a recursion or an endless loop. */
const maxSteps = 20_000;
const maxSourced = 128;
const maxRounds = 20;

const mayBe = (status: boolean, states: readonly ShellState[]): ShellState[] =>
  states.filter((state) => state.status !== !status).map((state) => ({ ...state, status }));

const arrive = (jump: ShellState['jump'], states: readonly ShellState[]): ShellState[] =>
  states.map((state) => (state.jump === jump ? { ...state, jump: null } : state));

class ScriptReader {
  readonly commands: Command[] = [];
  readonly #functions = new Map<string, SyntaxNode>();
  readonly #caller: Command;
  readonly #findings: Findings;
  /** The variables that the function being read has declared as local. */
  #locals: string[] = [];
  #steps = 0;
  #sourced = 0;

  constructor(caller: Command, findings: Findings) {
    this.#caller = caller;
    this.#findings = findings;
  }

  read(text: string, state: ShellState): ShellState[] {
    const script = parse(text);
    const [error] = script.errors ?? [];
    if (error === undefined) return this.#visit(script, [state]);
    throw new Error(`line ${text.slice(0, error.pos).split('\n').length} has a syntax error`);
  }

  /** Returns the states after the node. A path that exits leaves none. */
  #visit(node: SyntaxNode, states: readonly ShellState[]): ShellState[] {
    this.#steps += states.length;
    if (this.#steps > maxSteps) throw new Error('it is too complex');
    return limitPaths(
      states.flatMap((state) => (state.jump === null ? this.#step(node, state) : [state])),
    );
  }

  #step(node: SyntaxNode, state: ShellState): ShellState[] {
    switch (node.type) {
      case 'Script':
      case 'CompoundList':
        return node.commands.reduce((states, child) => this.#visit(child, states), [state]);
      case 'Statement':
        if (node.background === true) return this.#fork([node.command], state);
        return this.#step(node.command, state);
      case 'Redirected':
        return this.#step(node.command, state);
      case 'BraceGroup':
        return this.#step(node.body, state);
      case 'Subshell':
        return this.#fork([node.body], state);
      case 'Pipeline': {
        const [only, second] = node.commands;
        if (only === undefined || second !== undefined) return this.#fork(node.commands, state);
        const negations = node.prefixes.filter(({ type }) => type === 'Negation');
        return this.#step(only, state).map((after) => ({
          ...after,
          status: negations.reduce(negate, after.status),
        }));
      }
      case 'AndOr':
        return node.commands.reduce(
          (states, child, index) => {
            if (index === 0) return this.#visit(child, states);
            const required = node.operators[index - 1] === '&&';
            return [...this.#visit(child, mayBe(required, states)), ...mayBe(!required, states)];
          },
          [state],
        );
      case 'If':
        return this.#if(node, state);
      case 'Case':
        return this.#case(node, state);
      case 'For':
        return this.#for(node, state);
      case 'While':
        return this.#while(node, state);
      case 'ArithmeticFor':
        return [this.#visit(node.body, [state]).reduce(mergePaths, state)];
      case 'ArithmeticCommand': {
        const changed = node.body.match(/\w+(?=\s*(\+\+|--|[-+*/]?=(?!=)))|(?<=\+\+|--)\w+/g);
        return [{ ...forgetVariables(state, changed ?? []), status: null }];
      }
      case 'TestCommand':
        return [{ ...state, status: decideExpression(node.expression, state) }];
      case 'Function':
        this.#functions.set(node.name.value, node.body);
        return [state];
      case 'Command':
        return this.#command(node, assignDefaults(state, node));
      default:
        return [{ ...state, status: null }];
    }
  }

  #fork(nodes: readonly SyntaxNode[], state: ShellState): ShellState[] {
    for (const node of nodes) this.#visit(node, [state]);
    return [{ ...state, status: null }];
  }

  #if(node: If, state: ShellState): ShellState[] {
    const results: ShellState[] = [];
    let remaining = [state];
    for (const branch of [node, ...node.elif]) {
      const tested = this.#visit(branch.clause, remaining);
      results.push(...this.#visit(branch.then, mayBe(true, tested)));
      remaining = mayBe(false, tested).map((after) => ({ ...after, status: true }));
    }
    return [...results, ...(node.else ? this.#visit(node.else, remaining) : remaining)];
  }

  #case(node: Case, state: ShellState): ShellState[] {
    const results: ShellState[] = [];
    for (const { pattern, body } of node.items) {
      const patterns = pattern.map((word) => expandText(word, state));
      const matches = decideMatch(expandText(node.word, state), patterns);
      if (matches !== false) results.push(...this.#visit(body, [state]));
      if (matches === true) return results;
    }
    return [...results, state];
  }

  #for({ name, wordlist, body }: For, state: ShellState): ShellState[] {
    const values = wordlist?.flatMap((word) => expandWord(word, state)) ?? getVariable(state, '@');
    let states = [state];
    for (const value of values) {
      const entering = states.map((path) =>
        path.jump === null ? setVariable(path, name.value, [value]) : path,
      );
      states = arrive('continue', this.#visit(body, entering));
    }
    return arrive('break', states);
  }

  #while({ kind, clause, body }: While, state: ShellState): ShellState[] {
    const results: ShellState[] = [];
    let states = [state];
    for (let round = 0; round < maxRounds && states.length > 0; round += 1) {
      const tested = this.#visit(clause, states);
      const after = arrive('continue', this.#visit(body, mayBe(kind === 'while', tested)));
      results.push(...mayBe(kind !== 'while', tested), ...after.filter(({ jump }) => jump));
      states = after.filter(({ jump }) => jump === null);
      // Further rounds of an undecided loop, such as a wait, would only repeat the first.
      if (tested.some(({ status }) => status === null)) {
        return arrive('break', [...results, ...states]);
      }
    }
    return arrive('break', [...results, ...states.map((path) => mergePaths(path, state))]);
  }

  #command(node: CommandNode, before: ShellState): ShellState[] {
    const prefix = node.prefix.filter((item) => item.type === 'Assignment');
    if (node.name === undefined) return [{ ...prefix.reduce(assign, before), status: null }];
    const words = [node.name, ...node.args].flatMap((arg) =>
      arg.type === 'Word' ? expandWord(arg, before) : [arg.name],
    );
    const state = node.args.filter((arg) => arg.type === 'Assignment').reduce(assign, before);
    const inner = prefix.reduce(
      (next, item) => exportVariable(assign(next, item), item.name),
      state,
    );
    const [name = '', ...args] = words;
    const body = this.#functions.get(name);
    if (body !== undefined) return this.#call(body, args, inner);
    if (name === 'exit') return [];
    if (name === 'source' || name === '.') return this.#source(args[0] ?? '', inner);
    if (name === 'eval') {
      return args.some(isUnknown) ? [forgetAll(state)] : this.read(args.join(' '), inner);
    }
    if (name === 'local') this.#locals.push(...args);
    const changed = applyBuiltin(words, state);
    if (changed !== null) return [changed];
    this.#record(words, inner);
    return name === 'exec' && args.length > 0 ? [] : [{ ...state, status: null }];
  }

  #record(args: readonly string[], state: ShellState): void {
    const { directory, hasHiddenVariables, exported } = state;
    const environment = Object.fromEntries(
      exported.flatMap((name) => getVariable(state, name).map((value) => [name, value])),
    );
    this.commands.push({ ...this.#caller, args, environment, directory, hasHiddenVariables });
  }

  #call(body: SyntaxNode, args: readonly string[], state: ShellState): ShellState[] {
    const outerLocals = this.#locals;
    const locals = ['@'];
    this.#locals = locals;
    const results = arrive('return', this.#visit(body, [setVariable(state, '@', args)]));
    this.#locals = outerLocals;
    return results.map((result) =>
      locals.reduce((next, name) => setVariable(next, name, getVariable(state, name)), result),
    );
  }

  #source(path: string, state: ShellState): ShellState[] {
    const file = locate(state, path);
    this.#sourced += 1;
    if (this.#sourced > maxSourced) throw new Error('it sources too many files');
    try {
      const text = file === null ? null : readClientFile(file);
      if (file === null || text === null) throw new Error('it was not found');
      this.#findings.files.add(file);
      return arrive('return', this.read(text, setVariable(state, 'BASH_SOURCE', [path]))).map(
        (result) => setVariable(result, 'BASH_SOURCE', getVariable(state, 'BASH_SOURCE')),
      );
    } catch (error) {
      this.#findings.gaps.push(toGap(error, `Baton cannot follow the sourced file ${path}`));
      return [forgetAll(state)];
    }
  }
}

/**
 * @param caller its arguments become `$0`, `$1` and so on.
 * @throws if the script has a syntax error or is too complex.
 */
export const readScript = (text: string, caller: Command, findings: Findings): Command[] => {
  const { environment, directory, mounts, hasHiddenVariables } = caller;
  const [name = 'sh', ...parameters] = caller.args;
  const reader = new ScriptReader(caller, findings);
  reader.read(text, {
    variables: {
      ...Object.fromEntries(Object.entries(environment).map(([key, value]) => [key, [value]])),
      '0': [name],
      BASH_SOURCE: [name],
      '@': parameters,
      // The options of a shell that is not interactive, for which ~/.bashrc returns early.
      '-': ['hB'],
      '~': [findHome(caller) ?? '$HOME'],
    },
    exported: Object.keys(environment),
    exportsAll: false,
    directory,
    mounts,
    hasHiddenVariables,
    status: true,
    jump: null,
  });
  return removeDuplicates(reader.commands);
};
