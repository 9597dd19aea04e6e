import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { remote } from '@coterie/http/client';
import { describeWith, program, rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, NODES, PATIENCE_MS, TOKEN } from '@coterie/test-support/members/deployment';

/** More elements than an array can have: V8 ends the process at once. */
const HUGE = 2e8;
/** A member would withdraw after a pause of a second. */
const DEBUGGED = {
  flags: ['--inspect=127.0.0.1:0'],
  join: { settings: { totem: { token: 5000 } } },
  size: 1,
};

const SOURCE = `
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync } from 'node:fs';
import { defineEngine, table } from '@coterie/sdk/define';
const allocate = (_, size) => 'x'.repeat(size).split('').length;
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: { rows: table() },
  internal: {
    allocateLater: ({ rows }, size) => void rows.set('done', allocate(undefined, size)),
    /** Its first node dies, and its first trial on each other node gets the signal, as if from outside. */
    healthy({ rows }, file, signal) {
      const isTrial = process.argv[1].endsWith('trial-main.js');
      const mark = isTrial ? file + process.ppid : file;
      if (!existsSync(mark)) {
        appendFileSync(mark, '.');
        execFileSync('sh', ['-c', 'kill -s $0 $1', isTrial ? signal : 'KILL', String(process.pid)]);
      }
      rows.set(signal, true);
    },
  },
  actions: { delegate: ({ call }, size) => call('allocateLater', size) },
  commands: {
    allocate,
    after: ({ after }, name, size) => after(100, name, size),
    later: ({ after }, ...args) => after(100, 'healthy', ...args),
    put: ({ rows }, key) => void rows.set(key, true),
    block(_, file, seconds) {
      appendFileSync(file, '.');
      execFileSync('sleep', [seconds]);
    },
    pause(_, file) {
      appendFileSync(file, '.');
      debugger;
      return 'resumed';
    },
  },
  queries: { allocating: allocate, get: ({ rows }, key) => rows.get(key) },
});`;

type Calls = Record<'allocate' | 'allocating', (size: number) => Promise<number>>;

function remoteOf(deployment: Deployment): Calls {
  const urls = NODES.map((node) => deployment.url(node));
  return remote({ engine: NAME, urls, token: TOKEN, timeout: PATIENCE_MS }) as unknown as Calls;
}

/** One node has died, and the other two serve. */
async function mustHaveLostOne(deployment: Deployment): Promise<number> {
  await deployment.until(() => deployment.running.length < NODES.length, 'the end of a node');
  for (const node of deployment.running) await deployment.client(node).call('put', `${node}`);
  assert.equal(deployment.running.length, 2);
  return deployment.running[0]!;
}

/** Stays at the next breakpoint for a second, as a person would for longer. */
async function debuggerOf(log: string): Promise<WebSocket> {
  const socket = new WebSocket(/ws:\/\/\S+/.exec(log)![0]);
  await once(socket, 'open');
  let id = 0;
  const send = (method: string, params: object, sessionId?: string): void => {
    const message = { id: ++id, method, params };
    if (sessionId === undefined) socket.send(JSON.stringify(message));
    else send('NodeWorker.sendMessageToWorker', { sessionId, message: JSON.stringify(message) });
  };
  const heard = (text: string, sessionId?: string): void => {
    const { method, params } = JSON.parse(text) as { method?: string; params: Record<string, string> };
    if (method === 'NodeWorker.attachedToWorker') send('Debugger.enable', {}, params['sessionId']);
    if (method === 'NodeWorker.receivedMessageFromWorker') heard(params['message']!, params['sessionId']);
    if (method === 'Debugger.paused') setTimeout(() => send('Debugger.resume', {}, sessionId), 1000);
  };
  socket.addEventListener('message', ({ data }) => heard(String(data)));
  send('Debugger.enable', {});
  send('NodeWorker.enable', { waitForDebuggerOnStart: false });
  return socket;
}

for (const host of rotate(1, HOSTS))
  describeWith([program('setpriv')], `work that ends or blocks a process, on ${host}s`, function () {
    this.timeout(5 * PATIENCE_MS);
    const run = Deployment.shared(host, SOURCE);

    for (const name of ['allocate', 'allocating'] as const)
      it(`costs one node if "remote" carries ${name} on, also when it is called again`, () =>
        run(async (deployment) => {
          const client = remoteOf(deployment);
          const fatal = { code: 'COTERIE_E_CALL_FATAL', message: new RegExp(`^${name} has ended a process`) };
          await assert.rejects(client[name](HUGE), fatal);
          const node = await mustHaveLostOne(deployment);
          for (const each of deployment.running)
            await assert.rejects(deployment.client(each).call(name, HUGE + each), fatal);
          assert.equal(await client[name](10), 10);
          await deployment.status(
            node,
            new RegExp(`handlers that can end or block a node: [^.]*${name}[,.]`),
          );
        }));

    for (const name of ['allocateLater', 'delegate'])
      it(`costs one node if it is the scheduled ${name}, which is kept`, () =>
        Deployment.of(host, SOURCE, async (deployment) => {
          await deployment.client(1).call('after', name, HUGE);
          await deployment.until(() => deployment.running.length < NODES.length, 'the end of a node');
          const [node] = deployment.running;
          await deployment.status(node!, /handlers that can end or block a node: allocateLater\./);
          await deployment.status(
            node!,
            new RegExp(`has failed work, such as ${name}: .*has ended a process`),
          );
          await mustHaveLostOne(deployment);
          await deployment.client(node!).call('after', name, 7);
          const done = async (): Promise<boolean> =>
            (await deployment.client(node!).call('get', 'done')) === 7;
          await deployment.until(done, 'the same work with a small size');
        }));

    for (const signal of rotate('signal', ['TERM', 'KILL']))
      it(`does not blame a timer for a SIG${signal} that its trial gets`, () =>
        run(async (deployment) => {
          const file = join(deployment.folder, signal);
          await deployment.client(1).call('later', file, signal);
          const node = await mustHaveLostOne(deployment);
          const client = deployment.client(node);
          await deployment.until(async () => (await client.call('get', signal)) === true, 'the timer');
          assert.ok(deployment.running.some((each) => existsSync(file + deployment.process(each).pid)));
          assert.doesNotMatch(
            await deployment.coterie(node, 'status'),
            /can end or block[^.]*healthy|failed work/,
          );
        }));

    it('runs a command that blocks for 0.3 s at most three times', () =>
      run(async (deployment) => {
        const file = join(deployment.folder, 'runs');
        await assert.rejects(deployment.client(1).call('block', file, '0.3'), /stopped after 250 ms/);
        assert.match(readFileSync(file, 'utf8'), /^\.{1,3}$/);
      }));

    it('runs a command once that stops at a breakpoint', () =>
      Deployment.of(host, SOURCE, DEBUGGED, async (deployment) => {
        const socket = await debuggerOf(deployment.log(1));
        const file = join(deployment.folder, 'runs');
        // The node looks for a debugger once a second.
        await sleep(1500);
        assert.equal(await deployment.client(1).call('pause', file), 'resumed');
        assert.equal(readFileSync(file, 'utf8'), '.');
        socket.close();
      }));
  });
