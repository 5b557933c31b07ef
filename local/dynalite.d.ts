declare module 'dynalite' {
  import type { Server } from 'node:http';
  const dynalite: (options?: {
    createTableMs?: number;
    deleteTableMs?: number;
    updateTableMs?: number;
  }) => Server;
  export default dynalite;
}

declare module 'dynalite/db/index.js' {
  interface ConditionError extends Error {
    body?: { Item?: unknown };
  }
  export type TableRecord = Record<string, unknown>;
  export interface Store {
    tableDb: {
      get: (name: string, done: (error: Error | null, found: TableRecord) => void) => void;
      put: (name: string, table: TableRecord, done: (error: Error | null) => void) => void;
    };
  }
  const db: {
    checkConditional: (
      data: Record<string, unknown>,
      existing: unknown,
    ) => ConditionError | null | undefined;
    create: (options: unknown) => Store;
  };
  export default db;
}

declare module 'dynalite/validations/*' {
  const validation: { types: Record<string, unknown> };
  export default validation;
}
