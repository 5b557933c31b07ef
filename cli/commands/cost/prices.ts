import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export type PriceName =
  | 'dynamodbReadMillion'
  | 'dynamodbWriteMillion'
  | 'lambdaGbSecond'
  | 'lambdaMillionRequests'
  | 'alarmMonth'
  | 'compositeAlarmMonth'
  | 'metricMonth'
  | 'dashboardMonth'
  | 'logGb'
  | 'kmsKeyMonth'
  | 'kmsRequestMillion'
  | 'kmsSignMillion'
  | 'hybridRunCommand'
  | 'traceMillion'
  | 'schedulerMillion'
  | 'natGatewayHour'
  | 'internetGb'
  | 'publicAddressHour'
  | 't4gSmallHour'
  | 'gp3GbMonth';

interface Price {
  readonly usd: number;
  /** The units that are free in every month, however old the account is. */
  readonly free?: number;
  readonly source: string;
}

export interface Prices {
  readonly date: string;
  readonly region: string;
  readonly prices: Readonly<Record<PriceName, Price>>;
}

export const readPrices = (): Prices =>
  JSON.parse(readFileSync(join(import.meta.dirname, 'prices.json'), 'utf8')) as Prices;

/** A month's quantities, each in the unit of its price. */
export type Usage = Readonly<Partial<Record<PriceName, number>>>;

export interface Line {
  readonly what: string;
  readonly usage: Usage;
}

const sumUsage = (lines: readonly Line[], name: string): number =>
  lines.reduce((sum, { usage }) => sum + (usage[name as PriceName] ?? 0), 0);

export const sumUsd = (lines: readonly Line[], { prices }: Prices): number =>
  Object.entries(prices).reduce((sum, [name, { usd }]) => sum + usd * sumUsage(lines, name), 0);

/** @param lines the whole bill, because each free tier applies only once. */
export const sumUsdWithFreeTiers = (lines: readonly Line[], { prices }: Prices): number =>
  Object.entries(prices).reduce(
    (sum, [name, { usd, free = 0 }]) => sum + usd * Math.max(0, sumUsage(lines, name) - free),
    0,
  );

export const formatUsd = (usd: number): string => `$${usd.toFixed(2)}`;
