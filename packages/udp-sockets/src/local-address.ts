import { attempt } from '@coterie/sdk';
import type { Family } from '@coterie/sdk/transport';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { isIPv6, SocketAddress } from 'node:net';
import { networkInterfaces } from 'node:os';

/** One of the flags in <net/if.h>. */
const IFF_UP = 1;

/**
 * Whether this machine can send from the address now. `device` is the interface that had the address, if known. It is
 * checked too, because Linux keeps the IPv4 addresses of an interface that is switched off.
 */
export async function isUsable(
  address: string,
  family: Family,
  device: string | undefined,
): Promise<boolean> {
  return (device === undefined || isSwitchedOn(device)) && (await canBind(withZone(address), family));
}

/** Returns true if the state of the interface is unknown. */
function isSwitchedOn(device: string): boolean {
  return ((attributeOf(device, 'flags') ?? IFF_UP) & IFF_UP) !== 0;
}

async function canBind(address: string | undefined, family: Family): Promise<boolean> {
  if (address === undefined) return false;
  const socket = createSocket(family === 4 ? 'udp4' : 'udp6');
  try {
    const listening = once(socket, 'listening');
    socket.bind({ address, port: 0, exclusive: true });
    await listening;
    return true;
  } catch (error) {
    // Other errors, such as a lack of file descriptors, say nothing about the interface.
    return (error as NodeJS.ErrnoException).code !== 'EADDRNOTAVAIL';
  } finally {
    socket.close();
  }
}

/** The address in the spelling of the system, without a scope. An IPv6 address has many spellings. */
export function plain(address: string): string {
  return address.includes(':') && isIPv6(address)
    ? new SocketAddress({ address, family: 'ipv6' }).address
    : address;
}

/**
 * Adds the zone that a socket needs for a link-local address: the interface that has the address, as in corosync.
 * Returns undefined if no interface has it.
 */
export function withZone(address: string): string | undefined {
  if (!isLinkLocal(address)) return address;
  const device = interfaceOf(address);
  if (device !== undefined) return `${plain(address)}%${device}`;
  return /%\d+$/.test(address) ? address : undefined;
}

export function isLinkLocal(address: string): boolean {
  return /^fe[89ab][\da-f]:/i.test(address);
}

/** Returns the name of the interface that has the address, or undefined if there is none or it is unknown. */
export function interfaceOf(address: string): string | undefined {
  const wanted = plain(address);
  // Several interfaces may have the same link-local address.
  const scope = address.split('%')[1];
  // This fails if the process has no file descriptors left.
  for (const [name, addresses] of Object.entries(attempt(networkInterfaces) ?? {})) {
    if (scope !== undefined && scope !== name) continue;
    if (addresses?.some((one) => one.address === wanted)) return name;
  }
  // Node.js leaves out interfaces without carrier. Only IPv6 sockets need the interface by then.
  if (!isIPv6(wanted)) return undefined;
  return ipv6Addresses().find((one) => one.address === wanted && (scope ?? one.device) === one.device)
    ?.device;
}

/** Returns false if the interface with the address is down or has no carrier. Node.js lists only running interfaces. */
export function isRunning(address: string): boolean {
  if (address.startsWith('127.')) return true;
  const wanted = plain(address);
  const interfaces = attempt(networkInterfaces);
  return !interfaces || Object.values(interfaces).some((all) => all?.some((one) => one.address === wanted));
}

/** Returns the IPv6 addresses of all interfaces, in any state. Only Linux lists them. */
function ipv6Addresses(): { address: string; device: string }[] {
  const table = attempt(() => readFileSync('/proc/net/if_inet6', 'latin1')) ?? '';
  return Array.from(table.matchAll(/^([\da-f]{32}) .* (\S+)$/gm), ([, digits = '', device = '']) => ({
    address: plain(digits.replace(/.{4}(?!$)/g, '$&:')),
    device,
  }));
}

/**
 * The system's number of an interface. A new interface of the same name gets another one. Undefined if it is unknown.
 */
export function numberOf(device: string | undefined): number | undefined {
  return attributeOf(device, 'ifindex');
}

/** The size in bytes of the largest IP packet that the interface carries; undefined if it is unknown. */
export function mtuOf(device: string | undefined): number | undefined {
  return attributeOf(device, 'mtu');
}

function attributeOf(device: string | undefined, name: string): number | undefined {
  return attempt(() => Number(readFileSync(`/sys/class/net/${device}/${name}`, 'utf8')));
}

/** Whether the address belongs to this machine. */
export function isLocal(address: string): boolean {
  return address.startsWith('127.') || interfaceOf(address) !== undefined;
}
