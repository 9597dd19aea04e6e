import { join } from 'node:path';
import type { Finding } from '@coterie/cli-kit';
import type { Configuration } from '@coterie/config';
import { oneError, oneWarning } from '../one-finding.js';
import type { PluginStatus } from '../status/snapshot.js';
import type { Machine } from './machine.js';

/** Bytes of the buffer that a UDP transport wants for each direction. */
const SOCKET_BUFFER = 2 * 1024 * 1024;

/** Bytes that one connection of libqb needs: three buffers of over 1 MiB. */
const SHARED_MEMORY = 4 * 1024 * 1024;

/** The settings that concern the network of this node. */
export type NetworkSettings = Pick<Configuration, 'local' | 'capabilities' | 'transportSettings' | 'section'>;

/** Finds plugins whose native part is missing for this platform. They are slower without it, or do not start. */
export function checkAddons(plugins: readonly PluginStatus[], machine: Machine): Finding[] {
  return plugins
    .filter(({ directory }) => {
      // Some packages keep everything native in a folder of its own.
      const homes = [directory, join(directory, 'native')];
      const home = homes.find((each) => machine.exists(join(each, 'prebuilds')));
      const places = [join('prebuilds', machine.platform), join('build', 'Release')];
      return home !== undefined && !places.some((place) => machine.exists(join(home, place)));
    })
    .map(({ packageName, directory }) => ({
      severity: 'warning',
      what: `${packageName} has no native addon for ${machine.platform} in ${directory}.`,
      hint: `The package's README says which features need the addon. To build the addon, run: npm --prefix ${directory} run build:native`,
    }));
}

/** Returns whether the transport is knet or a fork of it. */
export function isKnet({ declared }: Configuration['transportSettings']): boolean {
  return declared !== undefined && 'knet_mtu' in declared.totem;
}

export function checkMtu(
  { local, capabilities, transportSettings }: NetworkSettings,
  machine: Machine,
): Finding[] {
  // knet and TCP divide packets that are too long by themselves.
  if (isKnet(transportSettings) || capabilities.protocol === 'tcp') return [];
  const device = machine.interfaceOf(local.address);
  const mtu = Number(device && machine.read(`/sys/class/net/${device}/mtu`));
  const { netmtu } = transportSettings;
  if (!(mtu > 0) || netmtu <= mtu) return [];
  return oneWarning(
    `totem.netmtu is ${netmtu}, but ${device} carries only ${mtu} bytes: larger packets are fragmented, and one lost fragment loses the packet.`,
    `Set "netmtu: ${mtu}" in the totem section on every node, or run: ip link set ${device} mtu ${netmtu}`,
  );
}

/** Checks this machine for multicast, if the transport declares that it uses it. */
export async function checkMulticast(
  { local, capabilities, transportSettings }: NetworkSettings,
  machine: Machine,
): Promise<Finding[]> {
  if (!capabilities.multicast || transportSettings.interface.broadcast || local.address.includes(':'))
    return [];
  if (machine.interfaceOf(local.address) === undefined || (await machine.hearsItself(local.address)))
    return [];
  return oneError(
    `Multicast does not work on the interface of ${local.address}: a packet to a multicast group did not come back.`,
    'Check the interface with "ip -d link" and "ip maddr", or set "transport: udpu", which needs no multicast.',
  );
}

export function checkBuffers(machine: Machine): Finding[] {
  return ['rmem_max', 'wmem_max'].flatMap((name) => {
    const limit = Number(machine.read(`/proc/sys/net/core/${name}`));
    if (!(limit > 0) || limit >= SOCKET_BUFFER) return [];
    return oneWarning(
      `net.core.${name} limits socket buffers to ${limit} bytes, so packets are lost under load.`,
      `To raise the limit until the next boot, run "sysctl -w net.core.${name}=${SOCKET_BUFFER}". To make the change permanent, add the setting to a file in /etc/sysctl.d. A daemon with CAP_NET_ADMIN does not need this.`,
    );
  });
}

export function checkSharedMemory(machine: Machine): Finding[] {
  const free = machine.freeSpace('/dev/shm');
  if (free === undefined || free >= SHARED_MEMORY) return [];
  return oneError(
    `/dev/shm is full (${free} bytes are free): programs that use corosync's libraries, such as Pacemaker, cannot connect.`,
    'Find the large files with "du -sh /dev/shm/*" and delete them, or enlarge /dev/shm with: mount -o remount,size=1G /dev/shm',
  );
}

/** @param failure why the daemon could not lock its code */
export function checkLockedCode(failure: string | undefined): Finding[] {
  if (failure === undefined) return [];
  return oneWarning(
    `The daemon has not locked its code in memory (${failure}): when memory is short it waits for the disk, and may be evicted.`,
    'Set LimitMEMLOCK=infinity in the systemd unit, or give the daemon CAP_IPC_LOCK (Docker: --cap-add IPC_LOCK). Then restart the daemon.',
  );
}

/** @param refusal why the daemon does not run under SCHED_RR, although it has asked for that */
export function checkRealtime(refusal: string | undefined): Finding[] {
  if (refusal === undefined) return [];
  return oneWarning(
    `The daemon has no real-time priority (${refusal}): on a busy host it delays the token, and may be evicted. [COTERIE_W_REALTIME]`,
    'Set LimitRTPRIO=2 in the systemd unit, or give the daemon CAP_SYS_NICE (Docker: --cap-add SYS_NICE). Then restart the daemon. If its cgroup has no real-time budget, set system.move_to_root_cgroup.',
  );
}

/** Warns of an unsynchronised clock. The ring needs no common time, but a person who compares two nodes' logs does. */
export function checkClock(machine: Machine): Finding[] {
  if (machine.ask('timedatectl', 'show', '--property=NTPSynchronized', '--value') !== 'no') return [];
  return oneWarning(
    "This machine's clock is not synchronised: its log timestamps do not match those of other nodes.",
    'Run "timedatectl set-ntp true", or install chrony.',
  );
}

/** Finds rules that drop packets. Only the other nodes can tell whether these are packets of the ring. */
export function checkFirewall(
  { local, capabilities, transportSettings }: NetworkSettings,
  machine: Machine,
): Finding[] {
  const rules = [
    machine.ask('nft', 'list', 'ruleset'),
    machine.ask('iptables', '-S'),
    machine.ask('ip6tables', '-S'),
  ];
  if (!rules.some((each) => /\b(drop|reject)\b/i.test(each ?? ''))) return [];
  const links = transportSettings.declared?.links.map(
    ({ link, port }) => local.links?.find((own) => own.link === link)?.port || port,
  );
  const ports = links ?? [local.port || transportSettings.interface.mcastport];
  const one = ports.length === 1;
  const { protocol = 'udp' } = capabilities;
  return oneWarning(
    'The firewall of this machine drops some packets, perhaps those of the ring.',
    `Open ${protocol.toUpperCase()} port${one ? '' : 's'} ${ports.join(', ')} to the other nodes in both directions, for example: nft add rule inet filter input ${protocol} dport ${one ? ports[0] : `{ ${ports.join(', ')} }`} accept`,
  );
}
