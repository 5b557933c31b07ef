import { z } from 'zod';
import { registry } from '../../../chains/registries/chains.ts';
import type { ChainConfig } from '../../../core/config/config.ts';
import { findNetwork, getIdField, listNetworks } from '../../../core/config/networks.ts';
import { prompt, splitList, type Terminal } from '../../io/prompt.ts';

/** Asks for `chain` when no endpoint can be queried. */

const parsers: Readonly<Record<string, (text: string) => unknown>> = {
  array: splitList,
  number: Number,
};

/** A kind comes first, because `polkadot` also stands for other chains with BABE. */
const promptNetwork = async (terminal: Terminal): Promise<ChainConfig> => {
  const kinds = Object.keys(registry);
  const find = (text: string): ChainConfig | undefined =>
    kinds.includes(text) ? { kind: text } : findNetwork(text)?.chain;
  const expected = `a network, such as mainnet (Ethereum), hoodi, gnosis, cosmoshub, osmosis, mainnet-beta or kusama, or a kind of chain: ${kinds.join(', ')} (any daemon)`;
  const answer = await prompt(terminal, {
    field: 'network',
    help: `Name ${expected}.`,
    text: 'Network or kind of chain',
    schema: z.string().refine((text) => find(text) !== undefined, `expected ${expected}`),
    read: (line) => line.toLowerCase(),
  });
  return { kind: answer, ...find(answer) };
};

/** Prompts for every field that has no default and does not follow from the network. */
export const promptChain = async (terminal: Terminal): Promise<ChainConfig> => {
  const given = await promptNetwork(terminal);
  const { kind } = given;
  const rules = registry[kind];
  const named = listNetworks(kind);
  const idField = named[0] && getIdField(named[0]);
  const fields = (rules?.withNodes ?? rules)?.config.shape ?? {};
  for (const [field, schema] of Object.entries<z.ZodType>(fields)) {
    if (field in given || schema.safeParse(undefined).success) continue;
    if (kind === 'ethereum' && field === 'mode') {
      given[field] = 'signer';
      continue;
    }
    const parse = parsers[schema.type] ?? String;
    const normalize = rules?.pasted?.[field] ?? ((value: unknown) => value);
    const isId = field === idField;
    given[field] = await prompt(terminal, {
      field: `chain.${field}`,
      help: isId ? `These names work too: ${named.map(({ name }) => name).join(', ')}.` : undefined,
      text: schema.description ?? field,
      schema,
      read: (line) => (isId && findNetwork(line, kind)?.chain[field]) || normalize(parse(line)),
    });
    if (isId) Object.assign(given, named.find(({ chain }) => chain[field] === given[field])?.chain);
  }
  return given;
};
