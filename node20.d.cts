// What tsconfig.node20.json accepts although Node 20 lacks it, because the code copes without it.

interface ImportMeta {
  /** The build replaces it. */
  main: boolean;
}

declare module 'http' {
  interface AgentOptions {
    /** adapters/os/proxy.ts checks the version of Node first. */
    proxyEnv?: Readonly<Record<string, string>>;
  }
}
