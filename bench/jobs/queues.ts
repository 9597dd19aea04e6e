import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EngineInspector } from '@coterie/sdk/define';
import { freeTcpPort, killAll, launch, temporaryFolder, until } from '@coterie/test-support';
import { Deployment, NAME, NODES } from '@coterie/test-support/members/deployment';
import { Queue } from 'bullmq';

/** The number of jobs that run at once in the whole cluster. It is Coterie's default. */
export const CONCURRENCY = 16;

export interface JobQueue {
  /** The processes of the product, without their descendants. */
  readonly pids: readonly number[];
  /** Adds jobs that each wait for this long. */
  add(count: number, ms: number): Promise<unknown>;
  isEmpty(): Promise<boolean>;
}

/** Starts a product, lets `measure` use it, and stops it. */
export type Product = (measure: (queue: JobQueue) => Promise<void>) => Promise<void>;

const WORK = '(ms) => ms > 0 ? new Promise((done) => setTimeout(done, ms)) : undefined';

const ENGINE = `
import { defineEngine } from '@coterie/sdk/define';
const work = ${WORK};
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: {},
  actions: { work: (_, ms) => work(ms) },
  commands: { add({ after }, count, ms) { while (count-- > 0) after(0, 'work', ms); } },
});`;

/** Three members with a durable engine. @param checkout another built checkout, in place of this one */
export function coterie(checkout?: string): Product {
  return (measure) =>
    Deployment.of('member', ENGINE, checkout === undefined ? {} : { checkout }, async (deployment) => {
      const client = deployment.client(1);
      await using inspector = await EngineInspector.connect({ name: NAME }, { runDir: deployment.runDir(1) });
      await measure({
        pids: NODES.map((node) => deployment.process(node).pid!),
        add: (count, ms) => client.call('add', count, ms),
        isEmpty: async () => (await inspector.timers({ limit: 1 })).items.length === 0,
      });
    });
}

/**
 * Three workers on one Redis with `appendfsync always` and no replica.
 * @param isSandboxed whether each running job has a child process, which contains its crash as Coterie's processes do
 */
export function bullmq(isSandboxed: boolean): Product {
  return async (measure) => {
    const folder = temporaryFolder('coterie-jobs-');
    const connection = { host: '127.0.0.1', port: await freeTcpPort() };
    const place = ['--bind', connection.host, '--port', `${connection.port}`, '--dir', folder];
    const log = join(folder, 'log');
    const durability = ['--save', '', '--appendonly', 'yes', '--appendfsync', 'always'];
    const children = [launch(['redis-server', ...place, ...durability], { log })];
    const processor = join(folder, 'processor.mjs');
    writeFileSync(processor, `const work = ${WORK}; export default async ({ data }) => work(data);`);
    const worker = join(folder, 'worker.mjs');
    writeFileSync(
      worker,
      `import { Worker } from '${import.meta.resolve('bullmq')}';
      const processor = ${isSandboxed ? `'${processor}'` : `(await import('${processor}')).default`};
      new Worker('jobs', processor, { connection: ${JSON.stringify(connection)}, concurrency: Number(process.argv[2]) })
        .on('error', () => undefined);`,
    );
    for (const node of NODES) {
      const share = Math.floor((CONCURRENCY + node - 1) / NODES.length);
      children.push(launch([process.execPath, worker, `${share}`], { log }));
    }
    const queue = new Queue<number>('jobs', { connection, defaultJobOptions: { removeOnComplete: true } });
    // The first attempts to connect fail while Redis starts.
    queue.on('error', () => undefined);
    try {
      await until(async () => (await queue.getWorkersCount()) === NODES.length, 'the workers', 60_000, 100);
      await measure({
        pids: children.map(({ pid }) => pid!),
        add: (count, data) => queue.addBulk(Array.from({ length: count }, () => ({ name: 'work', data }))),
        isEmpty: async () => (await queue.getJobCountByTypes('waiting', 'active')) === 0,
      });
    } finally {
      await queue.close();
      await killAll(children);
    }
  };
}
