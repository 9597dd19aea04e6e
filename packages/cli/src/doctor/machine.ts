import { spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, readFileSync, statfsSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { attempt } from '@coterie/sdk/internal';

/** What the checks read from this machine. Undefined means unknown. */
export interface Machine {
  /** `linux-x64` */
  readonly platform: string;
  read(path: string): string | undefined;
  exists(path: string): boolean;
  /** The bytes that new files in a folder can have. */
  freeSpace(folder: string): number | undefined;
  /** The output of a program; undefined if the program is missing or fails. */
  ask(program: string, ...args: readonly string[]): string | undefined;
  /** The interface with the address. */
  interfaceOf(address: string): string | undefined;
  /** Whether a datagram from this address to a multicast group comes back. */
  hearsItself(address: string): Promise<boolean>;
}

/** Milliseconds that a program may take. */
const PROGRAM_TIMEOUT = 3_000;
/** Milliseconds to wait for the datagram. */
const DATAGRAM_TIMEOUT = 1_000;
/** No program listens to this address, which is reserved for documentation (RFC 5771, MCAST-TEST-NET). */
const GROUP = '233.252.0.77';

export const thisMachine: Machine = {
  platform: `${process.platform}-${process.arch}`,
  read: (path) => attempt(() => readFileSync(path, 'utf8').trim()),
  exists: existsSync,
  freeSpace(folder) {
    const disk = attempt(() => statfsSync(folder));
    // A tmpfs without limits has no blocks and no inodes.
    if (disk === undefined || disk.blocks === 0) return undefined;
    return disk.files > 0 && disk.ffree === 0 ? 0 : disk.bavail * disk.bsize;
  },
  ask(program, ...args) {
    const { status, stdout } = spawnSync(program, args, { encoding: 'utf8', timeout: PROGRAM_TIMEOUT });
    return status === 0 ? stdout.trim() : undefined;
  },
  interfaceOf(address) {
    const found = Object.entries(networkInterfaces()).find(([, addresses]) =>
      addresses?.some((one) => one.address === address),
    );
    return found?.[0];
  },
  async hearsItself(address) {
    const socket = createSocket('udp4');
    try {
      socket.bind(0);
      await once(socket, 'listening');
      socket.addMembership(GROUP, address);
      socket.setMulticastInterface(address);
      socket.setMulticastTTL(0);
      const received = once(socket, 'message', { signal: AbortSignal.timeout(DATAGRAM_TIMEOUT) });
      socket.send('coterie', socket.address().port, GROUP);
      await received;
      return true;
    } catch {
      return false;
    } finally {
      socket.close();
    }
  },
};
