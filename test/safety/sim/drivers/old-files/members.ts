import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { removeNodes } from '../../../../../cli/commands/node/remove.ts';
import type { Context } from '../../../../../cli/operations/context.ts';
import { gate } from '../../../../../cli/operations/gate/gate.ts';
import type { BatonError } from '../../../../../core/errors.ts';
import { validator } from '../../enrolment.ts';
import { advance } from '../../unattended.ts';
import type { ClientMachine } from '../client-machine.ts';
import type { ClientEvent } from '../events.ts';
import { isolation, lastingFaults, machineLoss } from '../faults.ts';
import { openAdmin } from '../admin.ts';
import { install, uninstall } from '../installer.ts';
import type { Finding } from '../simulate.ts';
import { adviseNodes } from './advice.ts';
import { findWrongAdvice, followMemberAdvice } from './member-advice.ts';
import { CarelessOperator, type Action } from './operator.ts';

/** The careless operator of three active-active members, which join, leave, die and are cut off. */

/** Baton refuses a file with fewer nodes, and reports a validator with fewer signers. */
const minNodes = 2;
const guardStartMs = 10_000;

export class MemberOperator extends CarelessOperator {
  /** Everything that the commands have printed. */
  readonly printed: string[] = [];
  /** Each node's entry in validators.yaml. */
  readonly #entries = [...this.listedNodes];
  /** Its `node remove` has failed, and is to be repeated. */
  #leaving: ClientMachine | undefined;
  /** The node whose membership the running command does not see. */
  #overlooked: ClientMachine | undefined;

  /** Two members sign at first, and the third joins them. */
  override async protect(): Promise<void> {
    const { machines } = this.deployment;
    const late = machines.slice(minNodes);
    this.listedNodes.length = minNodes;
    late.forEach(uninstall);
    await super.protect();
    this.#watchMembers();
    for (const machine of late) await this.join(machine);
  }

  #report(code: Finding['code'], detail: string): void {
    if (this.findings.some((known) => known.code === code)) return;
    this.deployment.world.log(`VIOLATION: ${detail}`);
    this.findings.push({ code, detail });
  }

  /** The members that the stored configuration does not list. */
  get unlisted(): ClientMachine[] {
    const { members, world } = this.deployment;
    const { nodes } = world.validators[0].config;
    return members.filter(({ id }) => !nodes.some((node) => node.id === id));
  }

  #watchMembers(): void {
    let known = this.unlisted;
    this.deployment.world.writeListeners.push(({ pk }) => {
      if (!/^(config|member)#/.test(pk)) return;
      const added = this.unlisted.find((machine) => !known.includes(machine));
      known = this.unlisted;
      if (!added || added === this.#overlooked) return;
      this.#report('MemberUnlisted', `${added.name} may sign, and has left the configuration`);
    });
  }

  protected override onPrinted(text: string): void {
    this.printed.push(text);
    this.#checkAdvice(text);
  }

  #checkAdvice(text: string): void {
    const wrong = findWrongAdvice(text);
    if (wrong !== undefined) this.#report('WrongAdvice', wrong);
  }

  /** `apply` refuses to list a node that has a key of its own. */
  override async applyVersion(index: number): Promise<BatonError | undefined> {
    const error = await super.applyVersion(index);
    if (error?.code === 'StillInUse') await adviseNodes(this, [error.fix]);
    return error;
  }

  protected override async beforeRetry({ fix }: BatonError): Promise<void> {
    await adviseNodes(this, [fix]);
    await followMemberAdvice(this, [fix]);
  }

  #isListed({ name }: ClientMachine): boolean {
    return this.listedNodes.some((node) => node.name === name);
  }

  /** `baton gate`, with `--yes`. */
  gate(subcommand: string, node?: string): Promise<Awaited<ReturnType<typeof gate>> | Error> {
    this.deployment.world.log(`EVENT gate ${subcommand} ${node ?? ''}`);
    return this.tryOnce((context) =>
      this.interrupt(context, () => gate(context, { subcommand, validator, node }, { yes: true })),
    );
  }

  async join(machine: ClientMachine): Promise<void> {
    this.deployment.world.log(`EVENT ${machine.name} joins.`);
    const [entry] = this.deployment.file.validators;
    entry.nodes = this.#entries.filter(
      (node) => node.name === machine.name || entry.nodes.some(({ name }) => name === node.name),
    );
    this.commit();
    install(machine, this.deployment);
    await advance(this.deployment.world, guardStartMs);
    await this.applyCurrent();
    await this.gate('add', machine.name);
  }

  /** `baton node remove`, which also edits validators.yaml. @returns its refusal, if any. */
  async removeNode(machine: ClientMachine): Promise<Error | undefined> {
    const { deployment } = this;
    deployment.world.log(`EVENT node remove ${machine.name}`);
    const options = { file: this.writeFile(), yes: true, gone: machine.destroyed };
    const result = await this.tryOnce((context) =>
      removeNodes(openAdmin(context, deployment), [machine.name], options),
    );
    if (result instanceof Error) return result;
    Object.assign(deployment.file, parse(readFileSync(options.file, 'utf8')));
    this.commit();
    return undefined;
  }

  /** Begins with `node remove`, and learns from its refusal what has to come first. */
  async leave(machine: ClientMachine): Promise<void> {
    const known = this.printed.length;
    if (await this.removeNode(machine)) {
      await followMemberAdvice(this, this.printed.slice(known));
      await this.removeNode(machine);
    }
    this.#leaving = this.#isListed(machine) ? machine : undefined;
  }

  /** Baton 0.6.0 read only the memberships of the nodes in its file. */
  override tryOnce<T>(command: (context: Context) => Promise<T>): Promise<T | Error> {
    return super.tryOnce((context) => {
      const hidden = this.#overlooked?.id;
      for (const store of hidden ? [context.members, context.records.members] : []) {
        const read = store.read.bind(store);
        store.read = async (id, node, signal) =>
          node === hidden ? undefined : read(id, node, signal);
      }
      return command(context);
    });
  }

  /** Deletes the node from validators.yaml, and applies that as Baton 0.6.0 did. */
  async dropWithOldRelease(machine: ClientMachine): Promise<void> {
    const [entry] = this.deployment.file.validators;
    this.deployment.world.log(`EVENT Baton 0.6.0 applies a file without ${machine.name}.`);
    entry.nodes = entry.nodes.filter(({ name }) => name !== machine.name);
    entry['holder'] = entry.nodes[0]?.name;
    this.commit();
    this.#overlooked = machine;
    await this.applyCurrent();
    this.#overlooked = undefined;
  }

  /** On Ethereum the file also lacks a customer's key, which only the listed members then drop. */
  async #dropMemberAndKey(machine: ClientMachine): Promise<void> {
    const customers = this.deployment.network.customers?.keys ?? [];
    const customer = customers.find(({ publicKey }) => this.publicKeys.includes(publicKey));
    if (customer) await this.toggleCustomer(customer);
    await this.dropWithOldRelease(machine);
  }

  async #takeAnyKeyBack(): Promise<void> {
    const { world, model, network } = this.deployment;
    const key = world.random.pick(this.goneKeys);
    this.endOwnersWait();
    await advance(world, model.keyDutyMs ?? 0);
    await this.takeKeyBack(key, network.customers?.stopElsewhere(key));
  }

  override listActions(): Action[] {
    const { machines, world } = this.deployment;
    const machine = this.#leaving ?? world.random.pick(machines);
    const absent = machines.find((other) => other.up && !this.#isListed(other));
    const mayLeave = this.listedNodes.length > minNodes;
    // Of any two listed machines, one must still work.
    const mayDie = machines.every(({ destroyed }) => !destroyed);
    const actions: [isPossible: unknown, weight: number, act: () => unknown][] = [
      [absent, 4, () => absent && this.join(absent)],
      [mayLeave, 2, () => this.leave(machine)],
      [mayLeave && !this.#leaving, 2, () => this.#dropMemberAndKey(machine)],
      [true, 1, () => this.gate('remove', machine.name)],
      [true, 1, () => this.gate('add', machine.name)],
      [mayDie && machine.up, 1, () => this.strike(machineLoss, machine)],
      [machine.up, 2, () => this.strike(isolation, machine)],
      [this.goneKeys.length > 0, 3, () => this.#takeAnyKeyBack()],
    ];
    return actions.map(([isPossible, weight, act]) => ({
      weight: isPossible ? weight : 0,
      act: async () => act(),
    }));
  }

  override listEvents(): ClientEvent[] {
    const events = [...super.listEvents(), ...lastingFaults];
    return events.filter(({ isMove, needsApprover }) => !isMove && !needsApprover);
  }

  override async followAdvice(): Promise<void> {
    if (this.#leaving) await this.leave(this.#leaving);
    const known = this.printed.length;
    await super.followAdvice();
    await followMemberAdvice(this, this.printed.slice(known));
    this.readMessages();
  }

  /** Checks the advice of every page and notice so far. */
  readMessages(): void {
    for (const { message } of this.deployment.world.published) this.#checkAdvice(message);
  }

  /** Null if every member that works signs, and a page is open for any other. */
  override async findProblem(): Promise<string | null> {
    const { members, machines, world } = this.deployment;
    const problem = await super.findProblem();
    if (problem !== null) return problem;
    const [unlisted] = this.unlisted;
    if (unlisted) return `${unlisted.name} is a member, and is not listed`;
    const signers = await this.environment.findSigners();
    const silent = members.find(({ name, destroyed }) => !destroyed && !signers.includes(name));
    if (silent) return `the member ${silent.name} does not sign`;
    const usable = machines.filter((machine) => !machine.destroyed && this.#isListed(machine));
    if (signers.length < Math.min(minNodes, usable.length)) return 'too few members sign';
    const lost = members.find(({ destroyed }) => destroyed);
    const pages = world.topic.listOpenPages();
    if (!lost || pages.some(({ message }) => message.includes(lost.name))) return null;
    return `no page is open for the lost member ${lost.name}`;
  }
}
