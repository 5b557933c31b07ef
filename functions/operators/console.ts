import type { z } from 'zod';
import { BatonError } from '../../core/errors.ts';
import { console as contract } from '../contract.ts';
import type { Act } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { readPage, type ConsoleNeeds, type WantedPage } from './console-read.ts';
import { pageIn, widgetHandlerOf } from './console-widget.ts';

type ConsoleInput = z.output<typeof contract.input>;

const described = `# Baton: signers, health, failover readiness and open approvals

| parameter | meaning |
|---|---|
| page | \`fleet\` (the default), \`validator\` or \`failover\` |
| validator | with \`page: validator\`: the name of the validator |
| execution | with \`page: failover\`: the name of the execution |
| find | words that a row must contain: a name, a chain, a node, \`failing\`, \`paused\` |
| show | \`all\`, \`attention\`, \`stuck\` (could not fail over) or \`waiting\` (for a person) |
| sort | \`attention\`, \`name\` or \`last\` |

The widget is read-only.`;

const missing = (field: 'validator' | 'execution'): BatonError =>
  new BatonError('InputInvalid', `${field} is missing: this page needs it`, {
    field,
    fix: `Give the widget the parameter ${field}.`,
  });

/**
 * What somebody typed into the page counts before the widget's own parameters.
 * @throws BatonError InputInvalid.
 */
const wantedBy = (input: ConsoleInput): WantedPage => {
  if (input.page === 'validator') {
    if (input.validator === undefined) throw missing('validator');
    return { page: 'validator', validator: input.validator };
  }
  if (input.page === 'failover') {
    if (input.execution === undefined) throw missing('execution');
    return { page: 'failover', execution: input.execution };
  }
  const typed = input.widgetContext?.forms?.all;
  return {
    page: 'fleet',
    asked: {
      find: typed?.find ?? input.find,
      show: typed?.show ?? input.show,
      sort: typed?.sort ?? input.sort,
    },
  };
};

/** A page of the console for a dashboard of CloudWatch. Reads only. */
export const consolePage =
  (
    endpoint: string,
  ): Act<ConsoleInput, z.input<typeof contract.output>, ConsoleNeeds | 'runbooks'> =>
  async (input, deps, signal) => {
    if (input.describe)
      return { shown: { markdown: described }, sentence: 'Described its parameters.' };
    const view = await readPage(deps, wantedBy(input), signal);
    return {
      shown: pageIn(view, input, endpoint, deps.runbooks),
      sentence: `Showed ${input.page}.`,
    };
  };

export const handler = widgetHandlerOf({ name: 'Console', ...contract }, consolePage, {
  clock: make.clock,
  measure: make.measure,
  settings: make.settings,
  records: make.records,
  lease: make.lease,
  approvals: make.approvals,
  workflow: make.workflow,
  executions: make.executions,
  watchShards: make.watchShards,
  tableCheck: make.tableCheck,
  runbooks: make.runbooks,
});
