import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The options of engines that share one class. Each test that takes an engine out of service has its own. */
export const ENGINES = {
  steady: { service: 2200 },
  fragile: { service: 2201, onFailure: 'disable' },
  phoenix: { service: 2202, onFailure: 'restart', handlerTimeout: 500 },
  looper: { service: 2203 },
  spinner: { service: 2204, handlerTimeout: 500 },
  patient: { service: 2205, handlerTimeout: 1000 },
  eager: { service: 2206, handlerTimeout: 500 },
  regex: { service: 2207, handlerTimeout: 500 },
} as const;
export const SHORT_SERVICE = 2210;
export type EngineName = keyof typeof ENGINES;

const SOURCE = `
import { readFile } from 'node:fs/promises';
import { Clients, Cluster, CsError, Delivery, Request, ServiceEngine, definePlugin, inject, raw, replicate } from '@coterie/sdk';
import { json } from '@coterie/sdk/json';

const bugs = {
  nothing() {},
  throws() { throw new Error('boom'); },
  random(engine) { engine.state.push(Math.random()); },
  // Neither has a frame of this file in its stack trace.
  rejects() { void readFile('/no/such/file'); },
  rejectsText() { void Promise.reject('no'); },
  callback() { setTimeout(() => { throw new Error('late'); }); },
  loops() { while (true) {} },
  loopsAndCalls(engine) { for (;;) engine.cluster.room(1); },
  loopsLater() { setTimeout(function later() { while (true) {} }); },
  async awaitsForEver() { for (;;) await null; },
  backtracks() { /(a+)+$/.test('a'.repeat(99) + '!'); },
  works() { for (const end = performance.now() + 300; performance.now() < end; ); },
  sleeps() { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2200); },
  stops() { process.kill(process.pid, 'SIGSTOP'); },
};
const Act = json();

function engine([name, options]) {
  class Buggy {
    state = [];
    sync = replicate(json(), { snapshot: () => this.state, restore: (state) => (this.state = state) });
    constructor(cluster, clients) { Object.assign(this, { cluster, clients }); }
    ask(act, client) {
      if (!this.cluster.multicast(0, Act, { ...act, client: client.id })) client.respond(0, CsError.TRY_AGAIN);
    }
    act({ bug, only, client }, from) {
      if (only === undefined || only === this.cluster.nodeId) bugs[bug](this);
      if (from === this.cluster.nodeId) for (const each of this.clients) if (each.id === client) each.respond(0, CsError.OK);
    }
  }
  Request(0, Act, { flowControl: true })(Buggy.prototype, 'ask');
  Delivery(0, Act)(Buggy.prototype, 'act');
  [Cluster, Clients].forEach((token, index) => inject(token)(Buggy, undefined, index));
  ServiceEngine({ name, ...options })(Buggy);
  return Buggy;
}

export const plugin = definePlugin({ engines: Object.entries(${JSON.stringify(ENGINES)}).map(engine) });
`;

/** Writes the package `buggy`, in plain JavaScript, and returns its folder. */
export function writeBuggyEngines(parent: string): string {
  const services = Object.entries(ENGINES).map(([name, { service }]) => ({ name, number: service }));
  return writePackage(parent, 'buggy', SOURCE, { services });
}

const SHORT = `
import { defineEngine, table } from '@coterie/sdk/define';

export const plugin = defineEngine({
  name: 'short',
  service: ${SHORT_SERVICE},
  handlerTimeout: 1000,
  durable: false,
  tables: { rolls: table() },
  commands: {
    count: ({ rolls }) => rolls.size,
    typo: ({ roles }) => roles.size,
    roll: ({ rolls }) => rolls.set(rolls.size, Math.random()).size,
    forget: () => void Promise.reject(new Error('forgotten')),
    spin() { while (true) {} },
  },
});
`;

/** Writes the package `short`, whose engine has the same bugs with `defineEngine`. */
export function writeShortEngine(parent: string): string {
  return writePackage(parent, 'short', SHORT, { service: { number: SHORT_SERVICE } });
}

function writePackage(parent: string, name: string, source: string, manifest: object): string {
  const folder = join(parent, name);
  mkdirSync(folder, { recursive: true });
  const coterie = { manifest: 1, kind: 'engine', name, entry: './plugin.js', sdk: '^0.1.0', ...manifest };
  const json = { name, version: '1.0.0', type: 'module', files: ['plugin.js'], coterie };
  writeFileSync(join(folder, 'package.json'), JSON.stringify(json));
  writeFileSync(join(folder, 'plugin.js'), source);
  return folder;
}
