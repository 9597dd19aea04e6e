import assert from 'node:assert/strict';
import { examineDevices, type RdmaDevice } from '../dist/cli/doctor.js';

function device(state: 'active' | 'down', activeMtu: number, ...gids: string[]): RdmaDevice {
  const port = {
    port: 1,
    state,
    linkLayer: 'Ethernet',
    activeMtu,
    gids: gids.map((gid) => ({ gid })),
  } as const;
  return { name: 'rxe0', ports: [port] };
}

const own = { address: '192.0.2.1', netmtu: 1500 };

function found(...devices: RdmaDevice[]): string | undefined {
  const [finding, ...others] = examineDevices(devices, own).at(-1)!.findings;
  assert.deepEqual(others, []);
  return finding?.what;
}

describe('The checks of doctor for RDMA', () => {
  it('list each port with its addresses, and accept the port with the address of this node', () => {
    const [port, verdict] = examineDevices([device('active', 4096, 'fe80::1', '::ffff:192.0.2.1')], own);
    assert.equal(port!.area, 'RDMA device rxe0 port 1: Ethernet, active, MTU 4096, fe80::1 192.0.2.1');
    assert.deepEqual(verdict!.findings, []);
  });

  it('find a missing device, an address without a GID and a port that is down', () => {
    assert.match(found()!, /no RDMA device/);
    assert.match(
      found(device('active', 4096, '::ffff:192.0.2.2'))!,
      /No RDMA device has a GID for 192\.0\.2\.1/,
    );
    assert.match(found(device('down', 4096, '::ffff:192.0.2.1'))!, /^rxe0 port 1, .* is down/);
  });

  it('find a netmtu that the port does not carry', () => {
    assert.match(found(device('active', 1024, '::ffff:192.0.2.1'))!, /netmtu is 1500, .* 1024 bytes/);
  });
});
