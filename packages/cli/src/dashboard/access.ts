import { execFile } from 'node:child_process';
import { stat } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readKeys } from '@coterie/engine-confdb/internal';
import { SOCKET_NAME } from '@coterie/sdk/client';
import { ownerOfPeer } from './socket-owner.js';

/** The lists of the daemon's database that let a user or a group connect. */
const LISTS = ['uidgid', 'uidgid.config', 'readers'] as const;
/** Milliseconds for which a verdict on a user holds, so that a refused one cannot keep the daemon busy. */
const FRESH = 1000;
/** Milliseconds for the system to name a user's group. */
const LOOKUP = 5000;
const OTHERS_MAY_WRITE = 0o002;

/** Keeps out the users of this machine whom the daemon would refuse. */
export class Access {
  private readonly owners = new WeakMap<Socket, ReturnType<typeof ownerOfPeer>>();
  private readonly verdicts = new Map<number, Promise<string | undefined>>();

  constructor(
    private readonly runDir: () => string,
    private readonly read: typeof readKeys = readKeys,
  ) {}

  /** Resolves to the reason for a refusal, or to undefined. */
  async refusal(socket: Socket): Promise<string | undefined> {
    if (!this.owners.has(socket)) this.owners.set(socket, ownerOfPeer(socket));
    const uid = await this.owners.get(socket)!;
    if (uid === 'unknown') return 'The dashboard cannot determine which user this connection belongs to.';
    // Other machines reach the page only after --host.
    if (uid === 'remote' || isOwner(uid)) return undefined;
    if (!this.verdicts.has(uid)) {
      const forget = (): void => void setTimeout(() => this.verdicts.delete(uid), FRESH).unref();
      this.verdicts.set(uid, this.judge(uid).finally(forget));
    }
    return this.verdicts.get(uid);
  }

  /** Only its owner sees the engines' data and the values of unknown sections, which the daemon hides from users who may only read. */
  async isOwn(socket: Socket): Promise<boolean> {
    const uid = await (this.owners.get(socket) ?? ownerOfPeer(socket));
    return typeof uid === 'number' && isOwner(uid);
  }

  private async judge(uid: number): Promise<string | undefined> {
    try {
      if (await this.daemonAdmits(uid)) return undefined;
      return `User ${uid} may not connect to the daemon. The readers section of corosync.conf grants access.`;
    } catch {
      return `The daemon is not responding, so the dashboard cannot determine whether user ${uid} may connect.`;
    }
  }

  private async daemonAdmits(uid: number): Promise<boolean> {
    const socket = await stat(join(this.runDir(), SOCKET_NAME));
    if (uid === socket.uid) return true;
    const gid = await primaryGroup(uid);
    // A daemon that cannot identify its clients leaves the decision to the permissions of its socket.
    if ((socket.mode & OTHERS_MAY_WRITE) === 0) return gid === socket.gid;
    if (gid === 0) return true;
    const keys = await this.read(this.runDir(), ['uidgid.', 'readers.']);
    const names = gid === undefined ? [`uid.${uid}`] : [`uid.${uid}`, `gid.${gid}`];
    return LISTS.some((list) => names.some((name) => keys.get(`${list}.${name}`)?.value === 1));
  }
}

/** Root, and whoever has started the dashboard, also through sudo. */
function isOwner(uid: number): boolean {
  return uid === 0 || uid === process.getuid?.() || `${uid}` === process.env['SUDO_UID'];
}

/** The kernel does not tell the group of a TCP socket. Returns undefined if the user has no account. */
async function primaryGroup(uid: number): Promise<number | undefined> {
  try {
    const { stdout } = await promisify(execFile)('getent', ['passwd', `${uid}`], { timeout: LOOKUP });
    const gid = /^[^:]*:[^:]*:\d+:(\d+):/.exec(stdout)?.[1];
    return gid === undefined ? undefined : Number(gid);
  } catch {
    return undefined;
  }
}
