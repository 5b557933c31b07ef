import { systemClock } from '../../../adapters/os/clock.ts';
import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import { monitors } from '../../../chains/registries/monitors.ts';
import type { LookupDeps } from '../../../cli/operations/discovery/lookup.ts';
import type { Terminal } from '../../../cli/io/prompt.ts';
import { PlainCometbft } from '../chains/plain-cometbft.ts';

/** Scripted input for `baton init`, line by line. */

const role = (name: string, id: string): string =>
  `arn:aws:sts::123456789012:assumed-role/baton-node-${name}/${id}`;
export const cedar = {
  name: 'cedar',
  id: 'mi-0ceda00000000003',
  principal: role('cedar', 'mi-0ceda00000000003'),
};

/** A terminal that responds to each prompt with the next of these lines. */
export const scriptedTerminal = (
  lines: readonly string[],
): { terminal: Terminal; questions: string[]; printed: string[]; remaining: string[] } => {
  const questions: string[] = [];
  const printed: string[] = [];
  const remaining: string[] = [...lines];
  const terminal: Terminal = {
    ask: async (question) => {
      questions.push(question);
      const next = remaining.shift();
      if (next === undefined) throw new Error(`no scripted line for ${question}`);
      return next;
    },
    print: (line) => void printed.push(line),
    close: () => undefined,
  };
  return { terminal, questions, printed, remaining };
};

export const hubChain = new PlainCometbft(systemClock);

/** Every other host serves `hubChain`. */
const hosts: Readonly<Record<string, HttpRequest>> = {
  'testnet.example': new PlainCometbft(systemClock, { chainId: 'testnet' }).request,
  'website.example': async () => ({ status: 200, text: '<html></html>' }),
  'dead.example': () => Promise.reject(new Error('connection refused')),
};

export const fakeLookup: LookupDeps = {
  clock: systemClock,
  monitors,
  connect: ({ url }) => hosts[new URL(url).hostname] ?? hubChain.request,
  resolve: async () => [],
};
