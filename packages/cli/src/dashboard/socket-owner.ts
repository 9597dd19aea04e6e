import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { BlockList, isIPv6, type Socket } from 'node:net';
import { endianness, networkInterfaces } from 'node:os';

/** The kernel's tables of TCP sockets. A client can reach an IPv4 address with a socket of either. */
const TABLES = ['/proc/net/tcp', '/proc/net/tcp6'] as const;
/** A table that changes while it is read can lack a row. */
const ATTEMPTS = 3;

/** Returns whether this system reports who owns a TCP socket. */
export function tellsOwners(): boolean {
  return existsSync(TABLES[0]);
}

type Ends = Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'>;

/**
 * Finds the uid at the other end of a connection. `remote`: that is on another machine. `unknown`: it is on this one.
 */
export async function ownerOfPeer(socket: Ends): Promise<number | 'remote' | 'unknown'> {
  const { localAddress, localPort, remoteAddress, remotePort } = socket;
  if (localAddress === undefined || remoteAddress === undefined) return 'unknown';
  const here = addresses(localAddress);
  const there = addresses(remoteAddress);
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    for (const table of TABLES) {
      for (const row of (await readFile(table, 'latin1').catch(() => '')).split('\n').slice(1)) {
        const [, from = '', to = '', , , , , uid, , inode] = row.trim().split(/\s+/);
        // A socket that its process has closed has no inode, and shows as root's.
        if (inode !== '0' && isEnd(from, there, remotePort) && isEnd(to, here, localPort)) return Number(uid);
      }
    }
  }
  const own = Object.values(networkInterfaces()).flatMap((list) => list?.map(({ address }) => address) ?? []);
  const local = addresses('::1', localAddress, ...own);
  local.addSubnet('127.0.0.0', 8);
  // Only a process of this machine reaches a loopback address, whatever source address it has chosen.
  const loopback = /^(::ffff:)?127\.|^::1$/.test(localAddress);
  return loopback || has(local, remoteAddress) ? 'unknown' : 'remote';
}

/** @param field `ADDRESS:PORT` in hexadecimal; the address consists of 32-bit words in the byte order of the host */
function isEnd(field: string, address: BlockList, port: number | undefined): boolean {
  const [hex = '', hexPort = ''] = field.split(':');
  if (parseInt(hexPort, 16) !== port) return false;
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  return has(
    address,
    bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:'),
  );
}

/** A BlockList compares addresses whatever their spelling, also IPv4 with IPv4-mapped IPv6. */
function addresses(...all: readonly string[]): BlockList {
  const list = new BlockList();
  for (const address of all) list.addAddress(unscoped(address), familyOf(address));
  return list;
}

function has(list: BlockList, address: string): boolean {
  return list.check(unscoped(address), familyOf(address));
}

function unscoped(address: string): string {
  return address.replace(/%.*/, '');
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIPv6(address) ? 'ipv6' : 'ipv4';
}
