import { edit, sim, type Bug } from '../bug.ts';

export const guardBugs: readonly Bug[] = [
  {
    name: 'container-outlives-its-unit',
    story:
      'An empty cgroup counts as stopped, but it held only the docker client and the container signs on.',
    edits: [
      edit(
        'guard/unit/validator-unit.ts',
        "return workload.kind === 'container' ? new Containers(workload, this.#options.host) : null;",
        'return null;',
      ),
      // A container that the guard has never seen would prevent the proof by itself.
      edit('guard/unit/validator-unit.ts', 'this.#observing = this.#observeBeforeStop();', ''),
    ],
    catchers: [sim('--operator', '--seeds', '80')],
  },
];
