import type { Machine } from './machine.ts';
import { StateFile } from '../../../chains/watermark-file.ts';
import { markFile, termFile } from './guard-run.ts';

/**
 * What infra/documents/fence.yaml and infra/documents/rejoin.yaml do to a machine, step by step, and what they
 * print.
 */

type Parameters = Readonly<Record<string, string>>;
type Done = (exitCode: number, stdout: string) => void;

const markShape = /^\{"kind":"consensus","height":[0-9]{1,15},"round":[0-9]{1,10},"step":[0-3]\}$/;
const unit = 'gaiad.service';

const writerOn = (machine: Machine): string | null =>
  /"writer":"([0-9a-f]{32})"/.exec(
    machine.disk.read(markFile.replace(/[^/]+$/, 'writer.json')) ?? '',
  )?.[1] ?? null;

const printed = (value: Record<string, unknown>): string => `${JSON.stringify(value)}\n`;

const fenceProof = (machine: Machine, given: Parameters): string => {
  // A file that is behind its tag is no evidence.
  const last = JSON.stringify(
    new StateFile(markFile, machine.disk.asDisk()).load()?.watermark ?? null,
  );
  const [first = ''] = (machine.disk.read(markFile) ?? '').split('\n');
  const line = first === last ? first : '';
  return printed({
    baton: 'fence',
    validator: given['Validator'],
    term: Number(given['Term']),
    nonce: given['Nonce'],
    unit,
    unitActive: 'inactive',
    unitMasked: true,
    guardActive: 'inactive',
    tasks: 0,
    keyFiles: 0,
    watermark: markShape.test(line) ? (JSON.parse(line) as unknown) : null,
    writer: writerOn(machine),
    ok: true,
  });
};

/** The highest term that a command or the guard saw here, and what became of it. */
const seenOn = (machine: Machine): { term: number; state: string } => {
  const [, term = '0', state = 'fenced'] =
    /^(\d+) (fenced|rejoined|held)/.exec(machine.disk.read(termFile) ?? '') ?? [];
  return { term: Number(term), state };
};
const oldTerm = (document: string): string =>
  printed({
    baton: document,
    ok: false,
    code: 'OldTerm',
    reason: 'this node has seen a newer term',
  });

const fence = (machine: Machine, given: Parameters, done: Done): void => {
  const agent = machine.program('agent');
  if (machine.liesAboutStop) {
    done(0, fenceProof(machine, given));
    return;
  }
  const [term, seen] = [Number(given['Term']), seenOn(machine)];
  if (seen.term > term || (seen.term === term && seen.state !== 'fenced')) {
    done(1, oldTerm('fence'));
    return;
  }
  machine.disk.put(termFile, `${term} fenced\n`);
  machine.options.say(`SSM fences ${machine.name} in term ${term}.`);
  machine.guardMasked = true;
  machine.stopGuard(agent, () => {
    machine.nodeMasked = true;
    machine.nodeUp = false;
    machine.synced = false;
    machine.options.scheduler.after(150, `${machine.name} agent`, () => {
      agent.deliver(() => {
        const survives = machine.daemon?.fence() === false;
        if (survives || machine.guard || machine.nodeUp || !machine.nodeMasked) {
          done(1, printed({ baton: 'fence', ok: false, reason: 'something still runs' }));
        } else {
          done(0, fenceProof(machine, given));
        }
      });
    });
  });
};

const rejoin = (machine: Machine, given: Parameters, done: Done): void => {
  const agent = machine.program('agent');
  const term = Number(given['Term']);
  if (seenOn(machine).term > term) {
    done(1, oldTerm('rejoin'));
    return;
  }
  machine.disk.put(termFile, `${term} rejoined\n`);
  machine.options.say(`SSM lets ${machine.name} rejoin.`);
  machine.guardMasked = false;
  machine.nodeMasked = false;
  machine.startGuard();
  machine.options.scheduler.after(200, `${machine.name} agent`, () => {
    agent.deliver(() => {
      machine.startNode();
      const ok = machine.guard !== null;
      done(
        ok ? 0 : 1,
        printed({
          baton: 'rejoin',
          validator: given['Validator'],
          term,
          nonce: given['Nonce'],
          ok,
        }),
      );
    });
  });
};

/**
 * The lock of the validator on each machine: one command waits for the other. It is gone with the
 * power.
 */
const locks = new WeakMap<Machine, { readonly place: string; readonly waiting: (() => void)[] }>();

export const runDocument = (
  machine: Machine,
  document: string,
  given: Parameters,
  done: Done,
): void => {
  const run = document === 'baton-fence' ? fence : rejoin;
  const known = locks.get(machine);
  const lock = known?.place === machine.place ? known : { place: machine.place, waiting: [] };
  locks.set(machine, lock);
  const begin = (): void => {
    run(machine, given, (exitCode, stdout) => {
      lock.waiting.shift();
      done(exitCode, stdout);
      lock.waiting[0]?.();
    });
  };
  lock.waiting.push(begin);
  if (lock.waiting.length === 1) begin();
};
