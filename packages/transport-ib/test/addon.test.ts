import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Timers } from '@coterie/sdk';
import { SendQueue } from '@coterie/sdk/transport';
import { describeWith, prebuilds } from '@coterie/test-support';
import { loadAddon } from '../dist/addon.js';
import { counterNames, Counters } from '../dist/counters.js';
import { Link } from '../dist/link.js';
import { FakeEndpoint } from './fake-endpoint.js';

describeWith([prebuilds], 'the addon', () => {
  it('has its counters in the order of src/counters.ts', () => {
    assert.equal(counterNames[loadAddon().counters], 'tx_dropped.link_down');
  });

  it('names the library of rdma-core that does not load', () => {
    const broken = mkdtempSync(join(tmpdir(), 'coterie-ib-'));
    try {
      writeFileSync(join(broken, 'librdmacm.so.1'), 'not a library');
      writeFileSync(join(broken, 'libibverbs.so.1'), 'not a library');
      const script = `
        const { IbTransport } = await import(${JSON.stringify(new URL('../dist/index.js', import.meta.url).href)});
        const log = { warn() {}, info() {}, error() {} };
        const timers = { timer: () => ({ start() {}, stop() {} }) };
        const totem = { ipVersion: 'ipv4', netmtu: 1500, windowSize: 50, downcheck: 1000, blockUnlistedIps: true,
          interface: { mcastaddr: '239.1.1.1', mcastport: 5405 } };
        const members = [{ nodeId: 1, address: '127.0.0.1', port: 0 }];
        const transport = new IbTransport({ nodeId: 1, members, name: 'iba', totem }, log, timers, { now: () => 0 });
        await transport.open({}).catch((error) => console.log(error.code, error.message));`;
      const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
        env: { ...process.env, LD_LIBRARY_PATH: broken },
        encoding: 'utf8',
        timeout: 120_000,
      });
      assert.match(stdout, /^COTERIE_E_IB_LIBRARY .*libibverbs\.so\.1/, stderr);
    } finally {
      rmSync(broken, { recursive: true });
    }
  });

  it('rejects once and leaves nothing open if the request to join the group fails', async () => {
    let closed = 0;
    class Refusing extends FakeEndpoint {
      override join(): void {
        throw Object.assign(new Error('rdma_join_multicast ENODEV'), { code: 'ENODEV' });
      }
      override close(): void {
        closed++;
      }
    }
    const timers: Timers = { timer: () => ({ start() {}, stop() {}, running: false }) };
    const options = { address: '192.0.2.1', port: 5405, nodeId: 1, group: '239.1.1.1', receives: 64 };
    const nothing = () => assert.fail('nothing is to be told');
    const link = new Link(options, new SendQueue(), new Counters(), timers, {
      received: nothing,
      down: nothing,
      established: nothing,
      pathFailed: nothing,
      requested: nothing,
    });
    const addon = loadAddon() as { Endpoint: unknown };
    const { Endpoint } = addon;
    const unhandled: unknown[] = [];
    const listener = (reason: unknown) => void unhandled.push(reason);
    process.on('unhandledRejection', listener);
    try {
      addon.Endpoint = Refusing;
      await assert.rejects(link.open(), { code: 'COTERIE_E_IB_DEVICE' });
      // Node reports an unhandled rejection before the next turn of the event loop.
      await new Promise((resolve) => setImmediate(resolve));
    } finally {
      process.off('unhandledRejection', listener);
      addon.Endpoint = Endpoint;
    }
    assert.deepEqual(unhandled, [], 'it would end the daemon');
    assert.equal(link.up, undefined);
    assert.equal(closed, 1);
  });
});
