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
  | 't4gSmallHour'
  | 'gp3GbMonth';

export interface Prices {
  readonly date: string;
  readonly region: string;
  readonly prices: Readonly<Record<PriceName, { readonly usd: number; readonly source: string }>>;
}

export const readPrices = (): Prices =>
  JSON.parse(readFileSync(join(import.meta.dirname, 'prices.json'), 'utf8')) as Prices;

export interface Line {
  readonly what: string;
  readonly usd: number;
}
