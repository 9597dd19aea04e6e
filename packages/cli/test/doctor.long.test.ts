import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  checkAddons,
  checkBuffers,
  checkClock,
  checkFirewall,
  checkMtu,
  checkMulticast,
  type NetworkSettings,
} from '../dist/doctor/checks.js';
import { checkLinks } from '../dist/doctor/links.js';
import { thisMachine, type Machine } from '../dist/doctor/machine.js';
import type { PluginStatus } from '../dist/status/snapshot.js';
import { Coterie } from './coterie.js';
import { Project } from './project.js';

/** A machine with these files, and without problems. */
function machine(files: Readonly<Record<string, string>>, more: Partial<Machine> = {}): Machine {
  return {
    platform: 'linux-x64',
    read: (path) => files[path],
    exists: (path) => Object.keys(files).some((file) => file === path || file.startsWith(`${path}/`)),
    freeSpace: () => undefined,
    ask: () => undefined,
    interfaceOf: () => 'eth0',
    hearsItself: () => Promise.resolve(true),
    ...more,
  };
}

function network(transport: string, netmtu = 1500): NetworkSettings {
  const settings = { netmtu, interface: { broadcast: false, mcastport: 5405 } };
  return {
    capabilities: { multicast: transport === 'udp', ...(transport === 'tls' && { protocol: 'tcp' }) },
    local: { address: '192.0.2.1', port: 0 },
    transportSettings: settings,
  } as unknown as NetworkSettings;
}

describe('The checks of doctor', () => {
  it('find native parts that are missing for this platform', () => {
    const plugins = ['here', 'arm', 'built', 'none'].map(
      (name) => ({ packageName: name, directory: `/${name}` }) as PluginStatus,
    );
    const files = {
      '/here/prebuilds/linux-x64/a.node': '',
      '/arm/native/prebuilds/linux-arm64/a.node': '',
      '/built/native/prebuilds/linux-arm64/a.node': '',
      '/built/native/build/Release/a.node': '',
    };
    const [found, ...others] = checkAddons(plugins, machine(files));
    assert.match(found!.what, /^arm has no native addon for linux-x64/);
    assert.deepEqual(others, []);
  });

  it('find a netmtu that the interface does not carry', () => {
    const eth0 = machine({ '/sys/class/net/eth0/mtu': '1400' });
    assert.match(checkMtu(network('udpu'), eth0)[0]!.hint, /netmtu: 1400.*ip link set eth0 mtu 1500/);
    assert.deepEqual(checkMtu(network('udpu', 1400), eth0), []);
    assert.deepEqual(checkMtu(network('tls'), eth0), []);
    assert.deepEqual(checkMtu(network('udpu'), machine({})), []);
  });

  it('find an interface without multicast if the transport needs it', async () => {
    const withoutMulticast = machine({}, { hearsItself: () => Promise.resolve(false) });
    assert.equal((await checkMulticast(network('udp'), withoutMulticast))[0]?.severity, 'error');
    assert.deepEqual(await checkMulticast(network('udpu'), withoutMulticast), []);
    assert.deepEqual(await checkMulticast(network('udp'), machine({})), []);
  });

  it('find small socket buffers, and say what to type', () => {
    const files = { '/proc/sys/net/core/rmem_max': '212992', '/proc/sys/net/core/wmem_max': '4194304' };
    const [found, ...others] = checkBuffers(machine(files));
    assert.match(found!.hint, /run "sysctl -w net\.core\.rmem_max=2097152/);
    assert.deepEqual(others, []);
  });

  it('find a clock that is not synchronised, and a firewall that drops packets', () => {
    assert.equal(checkClock(machine({}, { ask: () => 'no' })).length, 1);
    assert.deepEqual(checkClock(machine({}, { ask: () => 'yes' })), []);
    assert.deepEqual(checkClock(machine({})), []);
    const drops = machine(
      {},
      { ask: (program) => (program === 'nft' ? 'chain input { policy drop; }' : '') },
    );
    assert.match(checkFirewall(network('udpu'), drops)[0]!.hint, /UDP port 5405/);
    assert.match(checkFirewall(network('tls'), drops)[0]!.hint, /TCP port 5405.* tcp dport/);
    assert.deepEqual(checkFirewall(network('udpu'), machine({}, { ask: () => '-P INPUT ACCEPT' })), []);
  });

  it('find links without an interface, or with the same one', () => {
    const settings = (mtu = 0): NetworkSettings => {
      const links = [0, 1, 2].map((link) => ({ link, address: `192.0.${link}.1`, port: 0 }));
      const ports = links.map(({ link }) => ({ link, port: 5405 + link }));
      return {
        transport: 'knet',
        capabilities: {},
        local: {
          address: '192.0.0.1',
          port: 0,
          links: [...links, { link: 3, address: 'a.example', port: 0 }],
        },
        transportSettings: { netmtu: 65_536, declared: { links: ports, totem: { knet_mtu: mtu } } },
      } as unknown as NetworkSettings;
    };
    const wired = (...devices: readonly (string | undefined)[]): Machine =>
      machine(
        { '/sys/class/net/eth0/mtu': '1500' },
        { interfaceOf: (address) => devices[Number(address.split('.')[2])], ask: () => 'policy drop' },
      );
    const what = (...found: readonly { what: string }[]): string[] => found.map((one) => one.what);
    assert.deepEqual(checkLinks(settings(), wired('eth0', 'eth1', 'eth2')), []);
    assert.deepEqual(checkLinks(settings(), wired('lo', 'lo', 'lo')), []);
    assert.deepEqual(what(...checkLinks(settings(), wired('eth0', undefined, 'eth0'))), [
      'No interface of this machine has 192.0.1.1, the address of link 1.',
      'Links 0, 2 use the same interface, eth0: if it fails, all of them fail.',
    ]);
    assert.match(
      what(...checkLinks(settings(9000), wired('eth0', 'eth1', 'eth2'))).join(),
      /^totem\.knet_mtu is 9000, but eth0 with link 0 carries only 1500 bytes/,
    );
    assert.deepEqual(checkMtu(settings(), wired('eth0')), []);
    assert.match(checkFirewall(settings(), wired('eth0'))[0]!.hint, /^Open UDP ports 5405, 5406, 5407 to/);
  });

  it('ask the machine for its interfaces and for multicast', async () => {
    assert.equal(await thisMachine.hearsItself('203.0.113.1'), false);
    assert.equal(thisMachine.interfaceOf('127.0.0.1'), 'lo');
  });
});

describe('coterie doctor', function () {
  this.timeout(60_000);
  let project: Project;
  before(() => (project = new Project()));
  after(() => project.remove());

  const nodes = (ids: readonly number[]): string =>
    ids.map((id) => `node {\nnodeid: ${id}\nring0_addr: 127.0.0.1\nring0_port: 54${id}0\n}\n`).join('');

  async function doctor(conf: string, ...more: string[]) {
    writeFileSync(
      join(project.folder, 'corosync.conf'),
      `totem {\nversion: 2\ncluster_name: x\ntransport: udpu\ncrypto_cipher: none\n}\nnodelist {\n${conf}}\n`,
    );
    const run = new Coterie(['doctor', '--name', '1', '--run-dir', project.folder, ...more], project.folder);
    return { exit: await run.code(), out: run.out, err: run.err };
  }

  it('lists what it has checked, and reports that no daemon runs', async () => {
    const { exit, out, err } = await doctor(nodes([1, 2]));
    assert.equal(exit, 0, out + err);
    for (const area of ['plugins', '.*corosync.conf', 'MTU', 'multicast'])
      assert.match(out, new RegExp(`^ok +${area}$`, 'm'));
    assert.match(out, /^warning +daemon: no daemon listens at .*\[COTERIE_E_CLIENT_ABSENT\]$/m);
  });

  it('reports duplicate nodes and missing plugins, with exit code 1', async () => {
    const node = nodes([1]);
    const twice = await doctor(node + node);
    assert.equal(twice.exit, 1);
    assert.match(twice.out, /^error +.*corosync\.conf: .*COTERIE_E_CONFIG_DUPLICATE_NODE/m);
    const broken = join(project.folder, 'broken');
    mkdirSync(broken, { recursive: true });
    writeFileSync(join(broken, 'package.json'), '{"dependencies":{"gone":"*"}}');
    const refused = await doctor(nodes([1]), '--project', broken, '--json');
    assert.equal(refused.exit, 1);
    const { examined } = JSON.parse(refused.out) as {
      examined: { area: string; findings: { hint: string }[] }[];
    };
    assert.equal(
      examined.find(({ area }) => area === 'plugins')?.findings[0]?.hint,
      'Run "npm install" in the project.',
    );
    rmSync(broken, { recursive: true });
  });
});
