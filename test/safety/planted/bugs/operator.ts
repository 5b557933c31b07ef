import { bugsOf, sim, type Bug } from '../bug.ts';

/** Ways to two signers by operator commands. The simulator finds the first three at random. */

const catchers = [sim('--operator', '--seeds', '80')];

export const operatorBugs: readonly Bug[] = [
  {
    name: 'container-outlives-its-unit',
    area: 'guard',
    story:
      'The guard takes an empty cgroup for a stopped validator. It held only the docker client, and the container signs on.',
    edits: [
      {
        file: 'guard/validator-unit.ts',
        find: "return workload.kind === 'container' ? new Containers(workload, this.#options.host) : null;",
        replace: 'return null;',
      },
    ],
    catchers,
  },
  {
    name: 'one-key-under-two-ids',
    area: 'lease',
    story:
      'A key that is silent on the chain is taken to be free. Its first validator is only down, and signs again later.',
    edits: [
      {
        file: 'cli/admission/owners.ts',
        find: 'for (const [id, owned] of byOwner) takeovers.push(await requireFenced(context, query, id, owned));',
        replace: '',
      },
    ],
    catchers,
  },
  {
    name: 'export-without-a-fence',
    area: 'lease',
    story:
      'export-key takes silence on the chain for a fence. The holder was only off, and boots with its lease still held.',
    edits: [
      {
        file: 'cli/commands/carry-key.ts',
        find: 'await endLease(context, retired);',
        replace: 'await context.lease.read(config.id);',
      },
    ],
    catchers,
  },
  bugsOf('lease')(
    'key-claimed-without-a-condition',
    'The claim was read a moment ago and nobody had it, so it is simply written. So does another apply.',
    [
      {
        file: 'adapters/aws/key-claims.ts',
        find: 'claim, condition);',
        replace: 'claim, condition && null);',
      },
    ],
    'test/integration/cli/admission.test.ts',
    'of five applies with one key, one enrols and the others leave nothing',
  ),
];
