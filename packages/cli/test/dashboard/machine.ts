import childProcess from 'node:child_process';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import type { Socket } from 'node:net';
import os from 'node:os';

/** 127.0.0.1, as the kernel of a little-endian machine writes it. */
export const LOOPBACK = '0100007F';
export const DASHBOARD_PORT = 8080;
export const RUN_DIR = '/simulated/run';

/** Returns a row of the kernel's table of TCP sockets. */
export function row(
  from: string,
  fromPort: number,
  to: string,
  toPort: number,
  uid: number,
  inode = 99,
): string {
  const end = (address: string, port: number): string => `${address}:${port.toString(16).toUpperCase()}`;
  return `   1: ${end(from, fromPort)} ${end(to, toPort)} 01 0:0 00:0 0  ${uid}        0 ${inode} 1`;
}

/** Returns the dashboard's end of a connection. */
export function socketFrom(remoteAddress?: string, localAddress?: string, remotePort = 50_000): Socket {
  return { remoteAddress, remotePort, localAddress, localPort: DASHBOARD_PORT } as Socket;
}

/** Simulates what the dashboard learns from the operating system about users and sockets. */
export class Machine {
  /** Each function returns the rows of a table, or throws if the table does not exist. */
  tables = { tcp: (): string[] => [], tcp6: (): string[] => [] };
  /** What getent prints for each uid that has an account. */
  readonly accounts = new Map<number, string>();
  /** The daemon's socket, or undefined if no daemon runs. */
  socket: { uid: number; gid: number; mode: number } | undefined = { uid: 500, gid: 600, mode: 0o666 };
  private readonly originals: (() => void)[] = [];
  private nextPort = 40_000;

  constructor() {
    const { readFile, stat } = fs;
    this.replace(fs, 'readFile', async (...args: Parameters<typeof readFile>) => {
      const table = /^\/proc\/net\/(tcp6?)$/.exec(args[0] as string)?.[1] as 'tcp' | 'tcp6' | undefined;
      return table === undefined
        ? readFile(...args)
        : ['  sl  local_address', ...this.tables[table](), ''].join('\n');
    });
    this.replace(fs, 'stat', async (...args: Parameters<typeof stat>) =>
      args[0] === `${RUN_DIR}/coteried.sock`
        ? (this.socket ?? Promise.reject(new Error('ENOENT')))
        : stat(...args),
    );
    this.replace(
      childProcess,
      'execFile',
      (file: string, args: string[], _: object, done: (...results: unknown[]) => void) => {
        const stdout =
          `${file} ${args[0]}` === 'getent passwd' ? this.accounts.get(Number(args[1])) : undefined;
        done(stdout === undefined ? new Error('exit code 2') : null, { stdout });
      },
    );
    this.replace(os, 'endianness', () => 'LE');
    this.replace(os, 'networkInterfaces', () => ({
      eth0: [{ address: '192.0.2.1' }, { address: '192.0.2.2' }],
      down: undefined,
    }));
    this.replace(process, 'getuid', () => 1000);
    this.replace(process, 'env', { SUDO_UID: '1001' });
  }

  /** Returns a new connection from a program of this user. */
  connect(uid: number): Socket {
    const port = this.nextPort++;
    const rows = [...this.tables.tcp(), row(LOOPBACK, port, LOOPBACK, DASHBOARD_PORT, uid)];
    this.tables.tcp = () => rows;
    return socketFrom('127.0.0.1', '127.0.0.1', port);
  }

  restore(): void {
    for (const restore of this.originals) restore();
    syncBuiltinESMExports();
  }

  private replace(module: object, name: string, replacement: unknown): void {
    const original: unknown = Reflect.get(module, name);
    this.originals.push(() => Reflect.set(module, name, original));
    Reflect.set(module, name, replacement);
    syncBuiltinESMExports();
  }
}
