import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { remote } from '@coterie/http/client';
import { freeTcpPort } from '@coterie/test-support';
import {
  Deployment,
  type Host,
  NAME,
  NODES,
  PATIENCE_MS,
  type StartOptions,
  TOKEN,
} from '@coterie/test-support/members/deployment';
import { IMPORTS, MISTAKES, uninterruptibleThreads } from './mistakes.js';

const KINDS = ['command', 'query', 'timer', 'action'] as const;
type Kind = (typeof KINDS)[number];

/** Each handler makes its mistake until a file says that it has been corrected. Work notes in a row that it is done. */
function sourceOf(names: readonly string[]): string {
  const each = (kind: Kind, body: (key: string) => string): string =>
    names.map((name) => `${name}_${kind}: ${body(`'${name}_${kind}'`)},`).join('\n');
  const make = (key: string, rows: string): string =>
    `const result = existsSync(input.folder + '/' + ${key}) ? undefined : MISTAKES[${key}.split('_')[0]](${rows}, input.closedPort);`;
  const writing = (key: string): string =>
    `({ rows }, input) => { ${make(key, 'rows')} rows.set(${key}, true); return result; }`;
  return `${IMPORTS}
import { defineEngine, table } from '@coterie/sdk/define';
const MISTAKES = { ${names.map((name) => `${name}(rows, closedPort) { ${MISTAKES[name]!.code} },`).join('\n')} };
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: { rows: table() },
  actionOptions: { ${each('action', () => '{ timeout: 2000 }')} },
  actions: { ${each('action', (key) => `async ({ call }, input) => { ${make(key, 'new Map()')} await result; await call('put', ${key}); }`)} },
  internal: { ${each('timer', writing)} },
  commands: {
    ${each('command', writing)}
    put: ({ rows }, key) => void rows.set(key, true),
    after: ({ after }, name, input) => after(0, name, input),
  },
  queries: {
    ${each('query', (key) => `({ rows }, input) => { ${make(key, 'rows')} return result; }`)}
    missing: ({ rows }, keys) => keys.filter((key) => !rows.has(key)),
  },
});`;
}

type Calls = Record<string, (...args: unknown[]) => Promise<unknown>>;

/** Lets one mistake after the other loose on a deployment, as a client that fails over and an operator would. */
class Exercise {
  private readonly client: Calls;
  private readonly acknowledged: string[] = [];

  constructor(
    private readonly deployment: Deployment,
    private readonly closedPort: number,
    private readonly options: StartOptions,
  ) {
    const urls = NODES.map((node) => deployment.url(node));
    this.client = remote({ engine: NAME, urls, token: TOKEN, timeout: PATIENCE_MS }) as unknown as Calls;
  }

  async run(name: string, kind: Kind): Promise<void> {
    const { deployment, client } = this;
    const key = `${name}_${kind}`;
    const input = { folder: deployment.folder, closedPort: this.closedPort };
    const isScheduled = kind === 'timer' || kind === 'action';
    // Earlier mistakes have logged tens of megabytes.
    deployment.skipLogs();
    if (isScheduled) {
      await client['after']!(key, input);
      await deployment.until(async () => (await this.isDone(key)) || this.hasFailed(key), `a run of ${key}`);
    } else if (await this.succeeds(key, input)) this.acknowledged.push(...(kind === 'command' ? [key] : []));
    const threads = NODES.flatMap((node) => uninterruptibleThreads(deployment.log(node)));
    await deployment.until(() => !threads.some(existsSync), `the end of the threads of ${key}`);
    const serving = await this.serving(key);
    const needed = MISTAKES[name]!.costsNode && kind !== 'action' ? 2 : 3;
    assert.ok(serving.length >= needed, `after ${key}, only the nodes ${serving} serve`);
    writeFileSync(join(deployment.folder, key), '');
    for (const node of NODES.filter((each) => !serving.includes(each))) {
      await deployment.kill(node);
      deployment.start(node, this.options);
      await deployment.ready(node);
    }
    if (isScheduled && !(await this.isDone(key))) {
      await using operator = deployment.client(1);
      await operator.call('$retry', {});
      await deployment.until(async () => {
        // A node remembers a failed trial for 10 s. A correction of the code would have restarted it, unlike this file.
        if (kind === 'timer' && MISTAKES[name]!.costsNode) await operator.call('$retry', {});
        return this.isDone(key);
      }, `the corrected ${key}`);
    }
    assert.deepEqual(await client['missing']!(this.acknowledged), []);
  }

  /** The caller hears the outcome, whichever it is. */
  private succeeds(key: string, input: object): Promise<boolean> {
    return this.client[key]!(input).then(
      () => true,
      (error: { code?: string }) => {
        assert.match(
          error.code ?? '',
          /^COTERIE_E_CALL_(FAILED|FATAL|TIME_LIMIT|TOO_LARGE)/,
          `${key}: ${String(error)}`,
        );
        return false;
      },
    );
  }

  private async isDone(key: string): Promise<boolean> {
    return ((await this.client['missing']!([key])) as string[]).length === 0;
  }

  private hasFailed(key: string): boolean {
    return NODES.some((node) => this.deployment.log(node).includes(key));
  }

  /** The nodes that take a write. One that has ended or hangs is expected to be out of the ring by then. */
  private async serving(key: string): Promise<number[]> {
    const { deployment, acknowledged } = this;
    await this.client['put']!(`after ${key}`);
    const writes = NODES.map(async (node) => {
      const row = `after ${key} on ${node}`;
      const client = deployment.client(node, 8000);
      const served = await client.call('put', row).then(
        () => acknowledged.push(row),
        () => 0,
      );
      await client.close();
      return served > 0 ? [node] : [];
    });
    return (await Promise.all(writes)).flat();
  }
}

export const TIMEOUT_MS = 10 * PATIENCE_MS;

/** Makes each of these mistakes in each kind of handler. */
export function exercise(host: Host, names: readonly string[], flags: readonly string[]): Promise<void> {
  // A node waits for a minute before it ends an action that ignores its timeout.
  return Deployment.of(host, sourceOf(names), { flags, patience: 2 * PATIENCE_MS }, async (deployment) => {
    const each = new Exercise(deployment, await freeTcpPort(), { flags });
    for (const name of names) for (const kind of KINDS) await each.run(name, kind);
  });
}
