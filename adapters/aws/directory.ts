import {
  GetGroupCommand,
  ListRolesCommand,
  ListUsersCommand,
  type IAMClient,
} from '@aws-sdk/client-iam';
import { approvingRoles } from '../../core/config/roles.ts';
import type { Principals } from '../../core/problems/obstacles/approvers.ts';
import type { Home } from './reach.ts';
import { withSignal } from './signal.ts';

type Account = Pick<Home, 'partition' | 'account' | 'stack'>;

const maxPageSize = 1_000;

const readPages = async <Page extends { Marker?: string | undefined }>(
  read: (request: { MaxItems: number; Marker: string | undefined }) => Promise<Page>,
): Promise<Page[]> => {
  const pages: Page[] = [];
  do {
    pages.push(await read({ MaxItems: maxPageSize, Marker: pages.at(-1)?.Marker }));
  } while (pages.at(-1)?.Marker);
  return pages;
};

/** The users and roles of the stack's account. */
export class Directory {
  readonly #client: IAMClient;
  readonly #home: Account;

  constructor(client: IAMClient, home: Account) {
    this.#client = client;
    this.#home = home;
  }

  /** A stack with CreateHumanRoles=false has no groups. */
  async #isGroupEmpty(name: string, signal: AbortSignal): Promise<boolean> {
    try {
      const command = new GetGroupCommand({ GroupName: name });
      const { Users = [], IsTruncated } = await this.#client.send(command, withSignal(signal));
      return Users.length === 0 && !IsTruncated;
    } catch (error) {
      if ((error as Error).name === 'NoSuchEntityException') return false;
      throw error;
    }
  }

  /**
   * A common permissions boundary, PowerUserAccess, denies two of these requests. Rejects with any
   * other error of IAM.
   */
  read(signal: AbortSignal): Promise<Principals | 'denied'> {
    return this.#read(signal).catch((error: unknown) => {
      if ((error as Error).name.startsWith('AccessDenied')) return 'denied';
      throw error;
    });
  }

  async #read(signal: AbortSignal): Promise<Principals> {
    const { partition, account, stack } = this.#home;
    const options = withSignal(signal);
    const [users, roles, areEmpty] = await Promise.all([
      readPages((request) => this.#client.send(new ListUsersCommand(request), options)),
      readPages((request) => this.#client.send(new ListRolesCommand(request), options)),
      Promise.all(
        approvingRoles.map((role) => this.#isGroupEmpty(`${stack}-assume-${role}`, signal)),
      ),
    ]);
    return {
      partition,
      account,
      users: users.flatMap(({ Users = [] }) => Users.flatMap(({ Arn }) => Arn ?? [])),
      roles: roles.flatMap(({ Roles = [] }) => Roles.flatMap(({ RoleName }) => RoleName ?? [])),
      unstaffedRoles: approvingRoles
        .filter((_, index) => areEmpty[index])
        .map((role) => `${stack}-${role}`),
    };
  }
}
