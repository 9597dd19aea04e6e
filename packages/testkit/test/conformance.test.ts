import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Codec, Injectable } from '@coterie/sdk';
import { engineConformance, pluginIn } from '@coterie/testkit';

/** Multicasts what the machine's clock shows. */
const ENGINE = `
import { Cluster, Delivery, Request, ServiceEngine, definePlugin, f64, inject, struct } from '@coterie/sdk';
export const Time = struct({ time: f64 });
export class Clockwork {
  time = 0;
  constructor(cluster) { this.cluster = cluster; }
  ask() { this.cluster.multicast(0, Time, { time: performance.now() }); }
  told({ time }) { this.time = time; }
}
const handler = (name) => [Clockwork.prototype, name, Object.getOwnPropertyDescriptor(Clockwork.prototype, name)];
inject(Cluster)(Clockwork, undefined, 0);
Request(0, Time, { flowControl: true, oneWay: true })(...handler('ask'));
Delivery(0, Time)(...handler('told'));
ServiceEngine({ name: 'clockwork', service: 1099 })(Clockwork);
export const plugin = definePlugin({ engines: [Clockwork] });
`;

const MANIFEST = {
  manifest: 1,
  kind: 'engine',
  name: 'clockwork',
  entry: './plugin.js',
  sdk: '^0.1.0',
  service: { number: 1099 },
};

describe('pluginIn', () => {
  it('takes a folder whose package.json begins with a byte order mark', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'coterie-marked-'));
    try {
      symlinkSync(resolve(import.meta.dirname, '../../../node_modules'), join(folder, 'node_modules'));
      const json = { name: 'clockwork', version: '1.0.0', type: 'module', coterie: MANIFEST };
      writeFileSync(join(folder, 'package.json'), `\uFEFF${JSON.stringify(json)}`);
      writeFileSync(join(folder, 'plugin.js'), ENGINE);
      assert.equal((await pluginIn(folder)).name, 'clockwork');
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

describe('engineConformance', function () {
  this.timeout(60_000);
  const folder = mkdtempSync(join(tmpdir(), 'coterie-conformance-'));
  after(() => rmSync(folder, { recursive: true }));

  it('notices where what an engine says depends on the machine’s clock', async () => {
    symlinkSync(resolve(import.meta.dirname, '../../../node_modules'), join(folder, 'node_modules'));
    const json = { name: 'clockwork', version: '1.0.0', type: 'module', coterie: MANIFEST };
    writeFileSync(join(folder, 'package.json'), JSON.stringify(json));
    writeFileSync(join(folder, 'plugin.js'), ENGINE);
    const { Clockwork, Time } = (await import(pathToFileURL(join(folder, 'plugin.js')).href)) as {
      Clockwork: Injectable<{ time: number }>;
      Time: Codec<{ time: number }>;
    };
    const demand = engineConformance({
      folder,
      engine: Clockwork,
      state: ({ time }) => time,
      change: (program) => program.request(0, Time, { time: 0 }),
    }).find(({ title }) => title === 'is deterministic: the same seed gives the same run');
    await assert.rejects(
      demand!.run(),
      /another run:\n.* node 3 sends node 1 .*, and then\n.* node 3 sends node 1 /,
    );
  });
});
