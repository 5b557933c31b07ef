import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parse, parseDocument } from 'yaml';
import { listRoleApprovers } from '../../../../core/config/roles.ts';
import { answerPrompt, type Typing } from '../../../integration/accounts/terminal.ts';
import { findMissingLines, type GuideStep } from '../../../support/guide.ts';
import { nodePair } from '../net.ts';
import type { Workstation } from '../workstation.ts';
import { machineIds, type Machine } from './machine.ts';

/** Types the manual's commands in the stack's folder, as Robin. Alex approves. */

const limitMs = 1_500_000;
const answers = { 'Where was the key': 'Only on amber; the copy for sealing is deleted.' };

interface CommandOptions extends Pick<Typing, 'onOutput'> {
  readonly exitCode?: number;
}

export class Operator {
  /** Lines of the manual's outputs that the commands did not print. */
  readonly missingLines: string[] = [];
  readonly #station: Workstation;
  readonly #log: (text: string) => void;
  readonly #running = new Set<string>();

  constructor(station: Workstation, log: (text: string) => void) {
    this.#station = station;
    this.#log = log;
  }

  /** These commands assume the operator's role for their request. An administrator is no approver. */
  get isAskedToApprove(): boolean {
    return [...this.#running].some((line) => /^baton (apply|node add) /.test(line));
  }

  /** Confirms every question. @throws Error if the command ends with another exit code. */
  async type(line: string, { exitCode, ...options }: CommandOptions = {}): Promise<string> {
    const answer = (prompt: string): string | undefined =>
      this.#station.answerMfa(prompt) ??
      /Type (\S+) to (retire it|close its arbiter): $/.exec(prompt)?.[1] ??
      answerPrompt(prompt, answers);
    this.#log(`$ ${line}`);
    this.#running.add(line);
    const output = await this.#station.must(line, { ...options, answer, limitMs }, exitCode);
    this.#running.delete(line);
    if (!/^sam |status --json/.test(line)) this.#log(output);
    return output;
  }

  typeAsApprover(line: string): Promise<string> {
    this.#station.signIn('alex');
    const output = this.type(line);
    this.#station.signIn('robin');
    return output;
  }

  /** Types a step of the manual, here or on a machine, and compares its output. */
  async follow(step: GuideStep, machine?: Machine): Promise<string> {
    let output = '';
    if (machine) output = await machine.type(step.script);
    else for (const command of step.commands) output += await this.type(command);
    this.compare(step, output);
    return output;
  }

  compare(step: GuideStep, output: string): void {
    this.missingLines.push(...findMissingLines(step.output ?? '', output));
  }

  /**
   * The way back of a client that needs no sign state.
   * @param restore follows the printed instructions.
   * @param recovered the decrypted recovery copy, if the installer can restore it.
   */
  async handBack(
    names: { validator: string; unit: string },
    holder: Machine,
    restore: (instructions: string) => Promise<unknown>,
    recovered?: string,
  ): Promise<void> {
    await this.type(`baton retire ${names.validator} --stop`);
    if (recovered) holder.write('/root/recovered', recovered, 0o600);
    await restore(
      await holder.runInstaller(names, `--hand-back${recovered ? ' --key-file recovered' : ''}`),
    );
    await holder.type(`systemctl daemon-reload; systemctl enable --now ${names.unit}`);
  }

  read(path: string): string {
    return readFileSync(join(this.#station.cwd, path), 'utf8');
  }

  write(path: string, text: string): void {
    const file = join(this.#station.cwd, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, { mode: 0o600 });
  }

  /** Sets a field of the first validator in validators.yaml, such as `chain.chainId`. */
  edit(field: string, value: unknown): void {
    const file = parseDocument(this.read('validators.yaml'));
    file.setIn(['validators', 0, ...field.split('.')], value);
    this.write('validators.yaml', String(file));
  }

  /** Has `baton init` write the files, for a guide that shows only a part of the validator. */
  async init(options: {
    validator: string;
    shown: string;
    vantages: readonly string[];
    unit: string;
    guard: object;
  }): Promise<void> {
    const { shown, unit, guard } = options;
    const validator = {
      id: options.validator,
      holder: 'amber',
      nodes: nodePair.map((name) => ({ name, id: machineIds[name], power: true })),
      vantages: options.vantages.map((url, index) => ({ name: `rpc-${index + 1}`, url })),
      policy: { approvers: listRoleApprovers('baton', 'approver') },
      ...(parse(shown) as object),
    };
    this.write('answers.json', JSON.stringify({ validator, unit, guard }));
    await this.type('baton init --answers answers.json --yes');
  }
}
