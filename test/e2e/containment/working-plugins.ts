import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Like `pg`, it emits `error` when the server closes an idle connection. */
const DRIVER = `
import { EventEmitter } from 'node:events';
import { connect } from 'node:net';

export class Pool extends EventEmitter {
  constructor(port) { super(); this.port = port; }
  open(name) {
    const socket = connect(this.port, '127.0.0.1').resume();
    socket.write(name);
    socket.on('end', () => this.emit('error', new Error('terminating the connection of ' + name)));
  }
}
`;

const PG = `
import { Config, definePlugin, provide, token } from '@coterie/sdk';
import { Pool } from 'driver';

const useFactory = ({ config }) => {
  const pool = new Pool(config.section.port);
  config.onReload(() => pool.open('reload'));
  return pool;
};
export const plugin = definePlugin({ provides: [provide(token('Pool'), { inject: { config: Config }, useFactory })] });
`;

/** An engine that its first failure suspends. It uses the pool, and calls the listeners of other plugins. */
const ORDERS = `
import { EventEmitter } from 'node:events';
import { Database, definePlugin, inject, provide, ServiceEngine, Timers, token, value } from '@coterie/sdk';

class Orders {
  constructor(pool, news, timers, database) { Object.assign(this, { pool, news, timers, database }); }
  start() {
    this.pool.open('engine');
    this.pool.open('reset');
    this.database.set('orders.open', value.u8(1));
    for (const listener of this.news.listeners('order')) this.timers.timer(listener).start(0);
  }
}
[token('Pool'), token('News'), Timers, Database].forEach((each, index) => inject(each)(Orders, undefined, index));
ServiceEngine({ name: 'orders', service: 2300, onFailure: 'disable' })(Orders);
export const plugin = definePlugin({
  engines: [Orders],
  provides: [provide(token('News'), { useFactory: () => new EventEmitter() })],
});
`;

/** How code can fail. The last leaves no stack trace. */
const FAULTS = {
  throws: '{ throw new Error(text); }',
  rejects: 'Promise.reject(new Error(text))',
  throwsLater: 'void setImmediate(() => { throw new Error(text); })',
  forgets: 'void Promise.reject(text)',
};
type Fault = keyof typeof FAULTS;
const ALL = Object.keys(FAULTS) as Fault[];
/** For the code whose own exception keeps a node from starting. */
const LATE: Fault[] = ['throwsLater', 'forgets'];

const started = (code: string): string => `service({ start(s) { ${code}; } })`;

/** Each way in which the function `fail` of a plugin gets called. */
const WAYS: Readonly<Record<string, readonly [code: string, faults?: Fault[]]>> = {
  module: ['fail()', LATE],
  factory: ['service({ useFactory: fail })', LATE],
  start: ['service({ start: fail })', LATE],
  frontEnd: ['frontEnds.push(class { start = fail; stop() {} })', LATE],
  ready: ['service({ ready: fail })'],
  observe: ['provides.push(sdk.extend(sdk.CallHooks, { useValue: { observe: fail } }))'],
  timer: [started('s.Timers.timer(fail).start(0)')],
  reload: [started('s.Config.onReload(fail)')],
  track: [started(`s.Database.track('orders.open', false, fail)`)],
  onChange: [started(`s.Database.onChange(['orders.'], fail)`)],
  follow: [started('s.Observations.follow(fail)')],
  watch: [
    started('s.Observations.watch({ tokenForwarded: fail, stateChanged() {}, synchronisationEnded() {} })'),
  ],
  quorum: [started('s.QuorumControl.onSet(fail)')],
  process: [
    started(
      `s.Processes.start({ command: ['/bin/true'], environment: {}, channel: false }, { ended: fail })`,
    ),
  ],
  group: [started('s.ProcessGroups.join(text, { members: fail })')],
  lock: [started('s.Locks.request(text, fail)')],
  // Without `forOwner`, only a stack trace tells whose listener has failed.
  otherPlugin: [started(`s.News.on('order', fail)`), ['throws', 'rejects', 'throwsLater']],
};
const WAYS_OF_A_STOP: typeof WAYS = {
  connection: ['service({ ready: (s) => s.ClientRouter.accept(2, { peer: { uid: 0 }, close: fail }) })'],
  quiesce: ['service({ quiesce: fail })'],
  signal: [
    started(
      `s.Locks.request(text, ({ signal }) => new Promise((end) => [fail, end].forEach((each) => signal.addEventListener('abort', each))), { mode: 'shared' })`,
    ),
  ],
  stop: ['service({ stop: () => fail() ?? sleep(5) })'],
};

function casesOf(ways: typeof WAYS): { text: string; source: string }[] {
  return Object.entries(ways).flatMap(([way, [code, faults = ALL]]) =>
    faults.map((fault) => {
      const text = `<${way} ${fault}>`;
      return { text, source: `{ const text = '${text}', fail = once(() => ${FAULTS[fault]}); ${code}; }` };
    }),
  );
}

/** The texts of the errors that the plugin `faulty` raises. */
export const ERRORS = [...casesOf(WAYS).map(({ text }) => text), 'set cluster.early'];
export const ERRORS_OF_A_STOP = casesOf(WAYS_OF_A_STOP).map(({ text }) => text);

const FAULTY = `
import { setTimeout as sleep } from 'node:timers/promises';
import * as sdk from '@coterie/sdk';

const ports = 'ClientRouter ClusterMap Config Database Locks Observations Processes ProcessGroups QuorumControl Timers'.split(' ');
const inject = { ...Object.fromEntries(ports.map((name) => [name, sdk[name]])), News: sdk.token('News') };
const [provides, frontEnds] = [[], []];
const service = (recipe) =>
  provides.push(sdk.provide(sdk.token('faulty/' + provides.length), { inject, useFactory: (all) => all, ...recipe }));
const once = (fail, calls = 0) => () => (calls++ === 0 ? fail() : undefined);

${casesOf({ ...WAYS, ...WAYS_OF_A_STOP })
  .map(({ source }) => source)
  .join('\n')}
// The stack of this rejection has only frames of Coterie.
${started(`s.ClusterMap.set('cluster.early', sdk.value.u8(1))`)};
export const plugin = sdk.definePlugin({ provides, frontEnds });
`;

/** Needs a second and the ring to end its work. */
const LEADER = `
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterMap, definePlugin, Locks, Nodelist, provide, token, value } from '@coterie/sdk';

let stopped = false;
let working;
async function lead(node, signal, map) {
  const note = (what) => appendFileSync('../leaders', node + ' ' + what + '\\n');
  note('leads');
  while (!signal.aborted && !stopped) await sleep(10);
  await sleep(1000);
  const isInRing = !stopped && (await map.set('cluster.last', value.u32(node)).then(() => true, () => false));
  note(isInRing ? 'ends' : 'ends outside the ring');
}
const recipe = {
  inject: { locks: Locks, nodes: Nodelist, map: ClusterMap },
  useFactory: (all) => all,
  start: ({ locks, nodes, map }) => void locks.request('leader', ({ signal }) => (working = lead(nodes.local.nodeId, signal, map))),
  stop: () => ((stopped = true), working),
};
export const plugin = definePlugin({ provides: [provide(token('Leader'), recipe)] });
`;

const SERVICE = { kind: 'service', config: './schema.json' };
const PACKAGES = {
  driver: { source: DRIVER },
  pg: { source: PG, manifest: SERVICE, dependencies: { driver: '*' } },
  orders: {
    source: ORDERS,
    manifest: { kind: 'engine', service: { number: 2300 } },
    dependencies: { pg: '*' },
  },
  faulty: { source: FAULTY, manifest: SERVICE },
  leader: { source: LEADER, manifest: SERVICE },
};
export type PackageName = keyof typeof PACKAGES;

/** Returns the folder of the package. */
export function writePackage(parent: string, name: PackageName): string {
  const { source, manifest, dependencies }: { source: string; manifest?: object; dependencies?: object } =
    PACKAGES[name];
  const folder = join(parent, name);
  const coterie = manifest && { manifest: 1, name, entry: './index.js', sdk: '^0.1.0', ...manifest };
  const files = ['index.js', 'schema.json'];
  const json = { name, version: '1.0.0', type: 'module', main: 'index.js', files, dependencies, coterie };
  const properties = { port: { type: 'integer' }, size: { type: 'integer' } };
  mkdirSync(folder);
  writeFileSync(join(folder, 'package.json'), JSON.stringify(json));
  writeFileSync(join(folder, 'schema.json'), JSON.stringify({ type: 'object', properties }));
  writeFileSync(join(folder, 'index.js'), source);
  return folder;
}
