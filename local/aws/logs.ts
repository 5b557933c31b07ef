import type { Clock } from '../../core/safety/time.ts';
import type { Resolved } from '../template/index.ts';
import { ServiceError, getText, type Service } from './server.ts';
import { findResourcesByType } from './sites.ts';

/**
 * A fake CloudWatch Logs with the template's log groups. As in AWS, an event is not readable at
 * once. Whether a caller may use a group's KMS key is left to the `onCall` authorizer.
 */

interface LogEvent {
  readonly timestamp: number;
  readonly message: string;
  readonly ingestionTime: number;
  readonly logStreamName: string;
}

interface Group {
  readonly kmsKeyId: unknown;
  readonly streams: Set<string>;
  events: LogEvent[];
}

type Input = Record<string, unknown>;

export const logsTarget = 'Logs_20140328';
const readableAfterMs = 500;
/** Older events are dropped, because a local cloud may run for days. */
const maxEventsPerGroup = 2_000;
/** AWS returns up to 50, which would hide a caller that reads only the first page. */
const groupsPerPage = 10;

export class LocalLogs implements Service {
  readonly target = logsTarget;
  readonly #groups: Map<string, Group>;
  readonly #clock: Clock;
  readonly #onMessage: (message: string) => void;

  /** @param onMessage receives each line that a function logs, for its embedded metrics. */
  constructor(resolved: Resolved, clock: Clock, onMessage: (message: string) => void) {
    this.#clock = clock;
    this.#onMessage = onMessage;
    this.#groups = new Map(
      [...findResourcesByType([resolved], 'AWS::Logs::LogGroup').values()].map((properties) => [
        getText(properties, 'LogGroupName'),
        { kmsKeyId: properties['KmsKeyId'], streams: new Set<string>(), events: [] },
      ]),
    );
  }

  /** Stores what Lambda has captured from a function's output. */
  ingest(logGroupName: string, logStreamName: string, lines: readonly string[]): void {
    const timestamp = this.#clock.epochMs();
    const logEvents = lines.map((message) => ({ timestamp, message }));
    this.#group({ logGroupName }).streams.add(logStreamName);
    this.#put({ logGroupName, logStreamName, logEvents });
    for (const line of lines) this.#onMessage(line);
  }

  #group(input: Input): Group {
    const group = this.#groups.get(getText(input, 'logGroupName'));
    if (group) return group;
    throw new ServiceError('ResourceNotFoundException', 'The specified log group does not exist.');
  }

  #stream(input: Input): string {
    const name = getText(input, 'logStreamName');
    if (this.#group(input).streams.has(name)) return name;
    throw new ServiceError('ResourceNotFoundException', 'The specified log stream does not exist.');
  }

  #createStream(input: Input): object {
    const { streams } = this.#group(input);
    const name = getText(input, 'logStreamName');
    if (streams.has(name)) {
      throw new ServiceError(
        'ResourceAlreadyExistsException',
        'The specified log stream already exists',
      );
    }
    streams.add(name);
    return {};
  }

  #put(input: Input): object {
    const group = this.#group(input);
    const stored = { logStreamName: this.#stream(input), ingestionTime: this.#clock.epochMs() };
    const events = input['logEvents'] as Pick<LogEvent, 'timestamp' | 'message'>[];
    group.events.push(...events.map((event) => ({ ...event, ...stored })));
    if (group.events.length > 2 * maxEventsPerGroup) {
      group.events = group.events.slice(-maxEventsPerGroup);
    }
    return {};
  }

  #readable(input: Input): LogEvent[] {
    const ingestedByMs = this.#clock.epochMs() - readableAfterMs;
    const startTime = Number(input['startTime'] ?? 0);
    return this.#group(input).events.filter(
      ({ timestamp, ingestionTime }) => timestamp >= startTime && ingestionTime <= ingestedByMs,
    );
  }

  #get(input: Input): object {
    const stream = this.#stream(input);
    return { events: this.#readable(input).filter((event) => event.logStreamName === stream) };
  }

  /** Supports only a quoted term. The first page is empty, as it may be in AWS. */
  #filter(input: Input): object {
    const [, term] = /^"([^"]+)"$/.exec(getText(input, 'filterPattern')) ?? [];
    if (term === undefined) {
      throw new ServiceError('InvalidParameterException', 'this pattern is not served here');
    }
    const events = this.#readable(input).filter(({ message }) => message.includes(term));
    return input['nextToken'] === undefined ? { events: [], nextToken: 'next' } : { events };
  }

  #describeGroups(input: Input): object {
    const from = Number(input['nextToken'] ?? 0);
    const to = from + groupsPerPage;
    const all = [...this.#groups]
      .filter(([name]) => name.startsWith(getText(input, 'logGroupNamePrefix')))
      .map(([logGroupName, { kmsKeyId }]) => ({ logGroupName, kmsKeyId }));
    return { logGroups: all.slice(from, to), ...(to < all.length && { nextToken: String(to) }) };
  }

  async handle(action: string, input: Input): Promise<object> {
    if (action === 'DescribeLogGroups') return this.#describeGroups(input);
    if (action === 'CreateLogStream') return this.#createStream(input);
    if (action === 'PutLogEvents') return this.#put(input);
    if (action === 'GetLogEvents') return this.#get(input);
    if (action === 'FilterLogEvents') return this.#filter(input);
    throw new ServiceError('UnknownOperationException', `logs:${action} is not served here`);
  }
}
