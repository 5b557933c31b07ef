import { build } from 'esbuild';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * An empty function with the same SDK clients, which is the lower bound for a function that uses
 * them.
 */

const root = join(import.meta.dirname, '..', '..');

/** The SDK clients in a bundle, according to its source map. */
export const listClients = (bundle: string): string[] => {
  const { sources } = JSON.parse(readFileSync(`${bundle}.map`, 'utf8')) as {
    sources: readonly string[];
  };
  return [
    ...new Set(
      sources.flatMap(
        (source) => /node_modules\/@aws-sdk\/client-([a-z0-9-]+)\//.exec(source)?.[1] ?? [],
      ),
    ),
  ].toSorted();
};

/** The class name of each client. */
const classes: Readonly<Record<string, string>> = {
  cloudwatch: 'CloudWatchClient',
  dynamodb: 'DynamoDBClient',
  ec2: 'EC2Client',
  kms: 'KMSClient',
  sfn: 'SFNClient',
  sns: 'SNSClient',
  ssm: 'SSMClient',
  sts: 'STSClient',
};

export interface Trivial {
  readonly file: string;
  readonly bytes: number;
}

const buildTrivial = async (clients: readonly string[]): Promise<Trivial> => {
  const folder = join(root, '.cache', 'bench', 'trivial');
  mkdirSync(folder, { recursive: true });
  const name = clients.join('-') || 'none';
  const entry = join(folder, `${name}.ts`);
  const lines = clients.map((client) => {
    const className = classes[client];
    if (className === undefined) throw new Error(`which class is the client of ${client}?`);
    return `import { ${className} } from '@aws-sdk/client-${client}';\n`;
  });
  const instances = clients.map((client) => `new ${classes[client]}({})`).join(', ');
  writeFileSync(
    entry,
    `${lines.join('')}const clients = [${instances}];\nexport const handler = async () => ({ clients: clients.length });\n`,
  );
  const file = join(folder, `${name}.mjs`);
  await build({
    entryPoints: [entry],
    outfile: file,
    absWorkingDir: root,
    bundle: true,
    platform: 'node',
    target: 'node24',
    format: 'esm',
    minify: true,
    sourcemap: true,
    mainFields: ['module', 'main'],
    banner: {
      js: "import { createRequire } from 'module'; const require = createRequire(import.meta.url);",
    },
    logLevel: 'warning',
  });
  return { file, bytes: statSync(file).size };
};

const cache = new Map<string, Promise<Trivial>>();

/** Built once per set of clients. */
export const getTrivial = (clients: readonly string[]): Promise<Trivial> => {
  const name = clients.join();
  const trivial = cache.get(name) ?? buildTrivial(clients);
  cache.set(name, trivial);
  return trivial;
};
