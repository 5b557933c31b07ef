import { makeInspectOutput } from '../../../support/power/remote-power.ts';
import type { Machine } from '../node/machine.ts';
import { StateFile } from '../../../../chains/shared/signer/watermark-file.ts';
import type { WriterProgress } from '../../../../core/safety/writer-record.ts';
import { watermarkFile, termFile } from '../node/guard-run.ts';

/**
 * Simulates what infra/documents/fence.yaml and infra/documents/rejoin.yaml do to a machine, step
 * by step, and what they print.
 */

type Parameters = Readonly<Record<string, string>>;
type Done = (exitCode: number, stdout: string) => void;

const watermarkPattern = /^\{"kind":"(consensus|slot|eip3076)"(,"[a-z]+":[0-9]{1,15})+\}$/;
const unit = 'gaiad.service';

export const readWriterId = (machine: Machine): string | null =>
  /"writer":"([0-9a-f]{32})"/.exec(
    machine.disk.read(watermarkFile.replace(/[^/]+$/, 'writer.json')) ?? '',
  )?.[1] ?? null;

const readTakeovers = (machine: Machine): WriterProgress[] => {
  const text = machine.disk.read(watermarkFile.replace(/[^/]+$/, 'takeovers.json')) ?? '';
  return [...text.matchAll(/"writer":"([0-9a-f]{32})","acked":(\d+),"sent":(\d+),/g)].map(
    ([, writer = '', acked, sent]) => ({ writer, acked: Number(acked), sent: Number(sent) }),
  );
};

const toOutputLine = (value: Record<string, unknown>): string => `${JSON.stringify(value)}\n`;

const fenceProof = (machine: Machine, parameters: Parameters): string => {
  // A file that is behind its tag is not evidence.
  const last = JSON.stringify(
    new StateFile(watermarkFile, machine.disk.asDisk()).load()?.watermark ?? null,
  );
  const [first = ''] = (machine.disk.read(watermarkFile) ?? '').split('\n');
  const line = first === last ? first : '';
  const details = toOutputLine({ baton: 'details', takeovers: readTakeovers(machine) });
  const result = toOutputLine({
    baton: 'fence',
    validator: parameters['Validator'],
    term: Number(parameters['Term']),
    nonce: parameters['Nonce'],
    unit,
    unitActive: 'inactive',
    unitMasked: true,
    guardActive: 'inactive',
    tasks: 0,
    keyFiles: 0,
    watermark: watermarkPattern.test(line) ? (JSON.parse(line) as unknown) : null,
    writer: readWriterId(machine),
    ok: true,
  });
  return `${details}${result}`;
};

/** The highest term that a command or the guard has seen on this machine, and its state. */
const readTermFile = (machine: Machine): { term: number; state: string } => {
  const [, term = '0', state = 'fenced'] =
    /^(\d+) (fenced|rejoined|held)/.exec(machine.disk.read(termFile) ?? '') ?? [];
  return { term: Number(term), state };
};
const oldTermOutput = (document: string): string =>
  toOutputLine({
    baton: document,
    ok: false,
    code: 'OldTerm',
    reason: 'this node has seen a newer term',
  });

const fence = (machine: Machine, parameters: Parameters, done: Done): void => {
  const agent = machine.program('agent');
  if (machine.liesAboutStop) {
    done(0, fenceProof(machine, parameters));
    return;
  }
  const [term, highest] = [Number(parameters['Term']), readTermFile(machine)];
  if (highest.term > term || (highest.term === term && highest.state !== 'fenced')) {
    done(1, oldTermOutput('fence'));
    return;
  }
  machine.disk.put(termFile, `${term} fenced\n`);
  machine.options.log(`SSM fences ${machine.name} in term ${term}.`);
  machine.guardMasked = true;
  machine.stopGuard(agent, () => {
    machine.nodeMasked = true;
    machine.nodeUp = false;
    machine.synced = false;
    machine.options.scheduler.after(150, `${machine.name} agent`, () => {
      agent.deliver(() => {
        const survives = machine.daemon?.fence() === false;
        if (survives || machine.guard || machine.nodeUp || !machine.nodeMasked) {
          done(1, toOutputLine({ baton: 'fence', ok: false, reason: 'something still runs' }));
        } else {
          done(0, fenceProof(machine, parameters));
        }
      });
    });
  });
};

const rejoin = (machine: Machine, parameters: Parameters, done: Done): void => {
  const agent = machine.program('agent');
  const term = Number(parameters['Term']);
  if (readTermFile(machine).term > term) {
    done(1, oldTermOutput('rejoin'));
    return;
  }
  machine.disk.put(termFile, `${term} rejoined\n`);
  machine.options.log(`SSM lets ${machine.name} rejoin.`);
  machine.guardMasked = false;
  machine.nodeMasked = false;
  machine.startGuard();
  machine.options.scheduler.after(200, `${machine.name} agent`, () => {
    agent.deliver(() => {
      machine.enableNode();
      const ok = machine.guard !== null;
      done(
        ok ? 0 : 1,
        toOutputLine({
          baton: 'rejoin',
          validator: parameters['Validator'],
          term,
          nonce: parameters['Nonce'],
          ok,
        }),
      );
    });
  });
};

/** It changes nothing, and takes no lock. */
const inspect = (machine: Machine, parameters: Parameters, done: Done): void => {
  const agent = machine.program('agent');
  const { Validator: validator, Nonce: nonce } = parameters;
  machine.options.scheduler.after(300, `${machine.name} agent`, () => {
    agent.deliver(() => {
      done(0, toOutputLine(makeInspectOutput({ validator, nonce, unit, bootId: machine.place })));
    });
  });
};

/** The validator's lock on each machine, which serializes commands. A power loss releases it. */
const locks = new WeakMap<Machine, { readonly place: string; readonly waiting: (() => void)[] }>();

export const runDocument = (
  machine: Machine,
  document: string,
  parameters: Parameters,
  done: Done,
): void => {
  if (document === 'baton-inspect') {
    inspect(machine, parameters, done);
    return;
  }
  const run = document === 'baton-fence' ? fence : rejoin;
  const known = locks.get(machine);
  const lock = known?.place === machine.place ? known : { place: machine.place, waiting: [] };
  locks.set(machine, lock);
  const begin = (): void => {
    run(machine, parameters, (exitCode, stdout) => {
      lock.waiting.shift();
      done(exitCode, stdout);
      lock.waiting[0]?.();
    });
  };
  lock.waiting.push(begin);
  if (lock.waiting.length === 1) begin();
};
