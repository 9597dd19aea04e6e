import { isIP } from 'node:net';
import type { Finding } from '@coterie/cli-kit';
import { oneError, oneWarning } from '../one-finding.js';
import type { NetworkSettings } from './checks.js';
import type { Machine } from './machine.js';

/** Checks that each link of this node has its own interface, and that the interface carries its packets. */
export function checkLinks({ local, transportSettings }: NetworkSettings, machine: Machine): Finding[] {
  // The check of the file reports a name that has no address.
  const links = (local.links ?? [])
    .filter(({ address }) => isIP(address) !== 0)
    .map(({ link, address }) => ({ link, address, device: machine.interfaceOf(address) }));
  const absent = links
    .filter(({ device }) => device === undefined)
    .map(({ link, address }): Finding => ({
      severity: links.length > 1 ? 'warning' : 'error',
      ...whyAbsent(link, address, machine),
    }));
  const devices = new Set(links.flatMap(({ device }) => device ?? []));
  const mtu = Number(transportSettings.declared?.totem['knet_mtu'] ?? 0);
  const found = [...devices].flatMap((device) => {
    const here = links.filter((link) => link.device === device).map(({ link }) => link);
    return [...shared(device, here), ...tooLong(device, here, mtu, machine)];
  });
  return [...absent, ...found];
}

/** Node.js lists only the interfaces that run; `ip` lists all. */
function whyAbsent(link: number, address: string, machine: Machine): Omit<Finding, 'severity'> {
  const device = /^\d+: (\S+)/.exec(
    machine.ask('ip', '-oneline', 'address', 'show', 'to', address) ?? '',
  )?.[1];
  if (device !== undefined) {
    return {
      what: `The interface ${device} of this machine, with link ${link} at ${address}, is down or has no carrier.`,
      hint: `Run "ip link set ${device} up", and check its cable and switch port.`,
    };
  }
  return {
    what: `No interface of this machine has ${address}, the address of link ${link}.`,
    hint: `Assign the address to an interface (see "ip addr"), or correct ring${link}_addr of this node in corosync.conf on every node.`,
  };
}

/** Links may share `lo`: only a development cluster uses it, and it does not fail. */
function shared(device: string, links: readonly number[]): Finding[] {
  if (links.length < 2 || device === 'lo') return [];
  return oneWarning(
    `Links ${links.join(', ')} use the same interface, ${device}: if it fails, all of them fail.`,
    'Put each link on a separate network, with its own interface, cable and switch.',
  );
}

function tooLong(device: string, links: readonly number[], wanted: number, machine: Machine): Finding[] {
  const mtu = Number(machine.read(`/sys/class/net/${device}/mtu`));
  if (!(mtu > 0) || wanted <= mtu) return [];
  return oneError(
    `totem.knet_mtu is ${wanted}, but ${device} with link ${links.join(', ')} carries only ${mtu} bytes: larger packets are dropped.`,
    `Remove knet_mtu so that the daemon discovers the path MTU of each link, or run: ip link set ${device} mtu ${wanted}`,
  );
}
