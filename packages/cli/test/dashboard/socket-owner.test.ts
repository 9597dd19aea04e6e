import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { ownerOfPeer, tellsOwners } from '../../dist/dashboard/socket-owner.js';
import { DASHBOARD_PORT, LOOPBACK, Machine, row, socketFrom } from './machine.js';

const PORT = 50_000;
/** 127.0.0.2 */
const OTHER = '0200007F';

describe('The user at the other end of a connection to the dashboard', () => {
  const local = socketFrom('127.0.0.1', '127.0.0.1');
  const own = row(LOOPBACK, PORT, LOOPBACK, DASHBOARD_PORT, 2001);
  let machine: Machine;
  beforeEach(() => (machine = new Machine()));
  afterEach(() => machine.restore());

  it("can be determined only on a system that has the kernel's table of sockets", () => {
    assert.equal(tellsOwners(), existsSync('/proc/net/tcp'));
  });

  it('is the owner of the open socket whose addresses and ports all match', async () => {
    const others = [
      row(LOOPBACK, DASHBOARD_PORT, LOOPBACK, PORT, 0),
      row(OTHER, PORT, LOOPBACK, DASHBOARD_PORT, 0),
      row(LOOPBACK, PORT + 1, LOOPBACK, DASHBOARD_PORT, 0),
      row(LOOPBACK, PORT, OTHER, DASHBOARD_PORT, 0),
      row(LOOPBACK, PORT, LOOPBACK, DASHBOARD_PORT + 1, 0),
      // The kernel shows a socket that its process has closed as root's, without an inode.
      row(LOOPBACK, PORT, LOOPBACK, DASHBOARD_PORT, 0, 0),
    ];
    machine.tables.tcp = () => others;
    assert.equal(await ownerOfPeer(local), 'unknown');
    machine.tables.tcp = () => [...others, own];
    assert.equal(await ownerOfPeer(local), 2001);
  });

  it('is found for IPv6, including link-local and IPv4-mapped addresses', async () => {
    for (const [address, hex] of [
      ['::1', '00000000000000000000000001000000'],
      ['fe80::1%eth0', '000080FE000000000000000001000000'],
      ['127.0.0.1', `0000000000000000FFFF0000${LOOPBACK}`],
    ] as const) {
      machine.tables.tcp6 = () => [row(hex, PORT, hex, DASHBOARD_PORT, 2001)];
      assert.equal(await ownerOfPeer(socketFrom(address, address)), 2001, address);
    }
  });

  it('is looked up three times, because a table that changes can lack a row', async () => {
    machine.tables.tcp6 = () => assert.fail('this machine has no IPv6');
    for (const [misses, owner] of [
      [2, 2001],
      [3, 'unknown'],
    ] as const) {
      let reads = 0;
      machine.tables.tcp = () => (reads++ < misses ? [] : [own]);
      assert.equal(await ownerOfPeer(local), owner);
    }
  });

  it('is remote only if neither address shows that the connection comes from this machine', async () => {
    for (const [from, to, owner] of [
      ['198.51.100.7', '192.0.2.1', 'remote'],
      ['198.51.100.7', '192.0.127.1', 'remote'],
      ['2001:db8::7', '2001:db8::1', 'remote'],
      ['2001:db8::7', '::1:2', 'remote'],
      ['192.0.2.2', '192.0.2.1', 'unknown'],
      ['192.0.2.9', '192.0.2.9', 'unknown'],
      ['127.9.9.9', '192.0.2.1', 'unknown'],
      ['::1', '2001:db8::1', 'unknown'],
      ['198.51.100.7', '127.0.0.1', 'unknown'],
      ['::ffff:198.51.100.7', '::ffff:127.0.0.1', 'unknown'],
      ['2001:db8::7', '::1', 'unknown'],
      [undefined, '192.0.2.1', 'unknown'],
      ['198.51.100.7', undefined, 'unknown'],
    ])
      assert.equal(await ownerOfPeer(socketFrom(from, to)), owner, `from ${from} to ${to}`);
  });
});
