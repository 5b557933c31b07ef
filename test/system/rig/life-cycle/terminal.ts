import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Operators } from '../operators.ts';
import type { Deployment } from './deployment.ts';
import type { Machine } from './machine.ts';

/** One operator follows docs/guides/protect.md, answers every question, and writes no file. */

const maxCommands = 8;
const notFitCode = 7;

export interface TerminalScript {
  /** Otherwise the operator is an IAM user. */
  readonly usesIdentityCenter: boolean;
  /** Otherwise the operator accepts the default. */
  readonly custody?: 'gate';
  readonly vantages: readonly [string, string];
  /** How the operator names the validator to `baton eject`. */
  readonly query: string;
  readonly limits?: Readonly<Record<'questions' | 'lines', number>>;
  readonly secrets: readonly Buffer[];
  /** A file that has every secret, as the control of the search for leaks. */
  readonly plainKey: string;
  /** The arguments with which grep finds the key files of a machine. */
  readonly keySearch: string;
  readonly checkRecoveryCopy: (text: string) => void | Promise<void>;
}

type Parts = Pick<Deployment, 'station' | 'operator' | 'setUp' | 'machines'>;

export class Terminal {
  readonly #script: TerminalScript;
  readonly #parts: Parts;
  readonly #log: (text: string) => void;
  readonly #counted: Operators;

  constructor(script: TerminalScript, parts: Parts, log: (text: string) => void) {
    this.#script = script;
    this.#parts = parts;
    this.#log = log;
    this.#counted = new Operators(parts.station, log);
  }

  async deploy(): Promise<void> {
    const { vantages, query, usesIdentityCenter } = this.#script;
    const { operator, setUp } = this.#parts;
    const answers = { 'RPC endpoint': vantages[0], Validator: query };
    await this.#counted.deploy(answers, { allSchedules: true, usesIdentityCenter });
    // The later steps come from the chain's guide, with its id.
    operator.edit('id', setUp.validator);
    this.#counted.validator = setUp.validator;
    this.#counted.guide.substitute({ 'hub-1': setUp.validator });
  }

  async watch(): Promise<void> {
    const [, , ...commands] = this.#counted.guide.step('Deploy the stack').commands;
    for (const command of commands) await this.#counted.type(command);
  }

  /** Hands over, switches over or takes a member out, and removes the plain key. */
  async protect(): Promise<void> {
    const { operator, setUp, machines } = this.#parts;
    const [amber] = machines;
    const step = this.#counted.guide.step('Protect the validator');
    const command = step.script.trim();
    const answers = {
      'Second RPC endpoint': this.#script.vantages[1],
      'Names of the nodes': 'birch amber',
      'Who approves': 'one',
      Custody: this.#script.custody ?? '',
    };
    assert.equal((await this.#findKeyFiles(amber)).length, 1, "the search misses amber's key");
    let output = '';
    if (setUp.beforeHandOver) {
      output = await this.#counted.type(command, { answers, exitCode: notFitCode });
      assert.match(output, /client-settings/);
      this.#counted.commands.push("the edit of amber's settings");
      await setUp.beforeHandOver(amber);
    }
    output += await this.#counted.type(command, { answers });
    operator.compare(step, output);
    this.#checkCounts(output);
    await this.#checkKeys();
    await this.#checkNothingIsLeft(command);
  }

  #checkCounts(output: string): void {
    const { commands, questions } = this.#counted;
    const { limits = { questions: Infinity, lines: Infinity } } = this.#script;
    const lines = output.split('\n').length;
    const counts = `${commands.length} commands, ${questions.length} questions, ${lines} lines`;
    this.#log(`COUNT ${counts}`);
    assert(commands.length <= maxCommands, counts);
    assert(questions.length <= limits.questions, counts);
    assert(lines <= limits.lines, counts);
  }

  async #findKeyFiles(machine: Machine): Promise<string[]> {
    const found = await this.#parts.station.on(machine.name, `grep -rlF ${this.#script.keySearch}`);
    return found.split('\n').filter((line) => line !== '');
  }

  async #checkKeys(): Promise<void> {
    const { secrets, plainKey, checkRecoveryCopy } = this.#script;
    const { station, operator, machines } = this.#parts;
    await checkRecoveryCopy(await this.#counted.openRecoveryCopy());
    for (const machine of machines) assert.deepEqual(await this.#findKeyFiles(machine), []);
    operator.write('planted', plainKey);
    for (const secret of secrets) {
      assert.deepEqual(this.#counted.findLeaks(secret), ['stack/planted']);
    }
    rmSync(join(station.cwd, 'planted'));
  }

  async #checkNothingIsLeft(command: string): Promise<void> {
    const count = (): number[] => [this.#parts.station.jobs.length, this.#counted.questions.length];
    const before = count();
    assert.doesNotMatch(await this.#counted.type(command), /\[\d\/9]/);
    assert.deepEqual(count(), before, 'another run has found something to do');
  }
}
