import assert from 'node:assert/strict';
import type { Logger, Timers, TotemTransportSettings } from '@coterie/sdk';
import { describeWith, prebuilds, until } from '@coterie/test-support';
import { loadAddon } from '../dist/addon.js';
import { IbTransport } from '../dist/index.js';
import { FakeEndpoint } from './fake-endpoint.js';

describeWith([prebuilds], 'a node that starts before its address is there', () => {
  let hasAddress = false;
  class Late extends FakeEndpoint {
    constructor(private readonly options: { events: { joined(): void } }) {
      super();
      if (!hasAddress) throw Object.assign(new Error('rdma_bind_addr'), { code: 'EADDRNOTAVAIL' });
    }
    override join(): void {
      setImmediate(() => this.options.events.joined());
    }
  }
  const timers: Timers = {
    timer(run) {
      let timeout: NodeJS.Timeout | undefined;
      const stop = (): void => clearTimeout(timeout);
      return { start: (delay) => (stop(), void (timeout = setTimeout(run, delay))), stop, running: false };
    },
  };

  it('waits, and opens its link when the address has come', async () => {
    const logged: string[] = [];
    const say = (message: string): void => void logged.push(message);
    const log: Logger = { error: say, warn: say, info: say, debug: say, trace: say, enabled: () => true };
    const totem: TotemTransportSettings = {
      ...{ clusterName: 'test', ipVersion: 'ipv4', netmtu: 1500, windowSize: 50 },
      ...{ downcheck: 10, blockUnlistedIps: true },
      interface: { bindnetaddr: undefined, mcastaddr: undefined, mcastport: 5405, broadcast: false, ttl: 1 },
    };
    const members = [1, 2].map((nodeId) => ({ nodeId, address: `192.0.2.${nodeId}`, port: 0 }));
    const clock = { now: () => 0, wall: () => 0 };
    const transport = new IbTransport({ nodeId: 1, members, name: 'iba', totem }, log, timers, clock);
    const changes: boolean[] = [];
    const addon = loadAddon() as { Endpoint: unknown };
    const { Endpoint } = addon;
    try {
      addon.Endpoint = Late;
      await transport.open({ received: () => undefined, linkChanged: (up) => changes.push(up) });
      assert.equal(transport.links()[0]?.reason, '192.0.2.1 is not an address of this machine');
      assert.match(logged.join(), /isolated until the link can be opened/);
      hasAddress = true;
      await until(() => changes.length > 0, 'a change of the link');
      assert.deepEqual([changes, transport.links()[0]?.up], [[true], true]);
      assert.deepEqual([transport.addressOf(1), transport.addressOf(2)], ['192.0.2.1', '192.0.2.2']);
    } finally {
      await transport.close();
      addon.Endpoint = Endpoint;
    }
  });
});
