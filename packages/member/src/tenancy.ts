import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { linkSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { makeFolderSync } from '@coterie/sdk/internal';

/** An unusable folder fails with the same errors as a lost race, but every time. */
const ATTEMPTS = 100;

/** This process runs the node of a run folder. */
export interface Owner {
  readonly role: 'owner';
  release(): void;
}

/** Another process does. */
export interface Guest {
  readonly role: 'guest';
  /** Resolves when the owner has gone, or after {@link release}. */
  readonly vacant: Promise<unknown>;
  release(): void;
}

/**
 * Elects the owner of a run folder among the processes of a host. The lock is a listening socket, so it ends with its process.
 * Nobody replaces the socket of a dead owner, because two could do so at once: the next owner links its own to the next number.
 */
export async function occupy(folder: string): Promise<Owner | Guest> {
  for (let attempt = 1; ; attempt++) {
    try {
      makeFolderSync(folder, 0o700);
      const known = generations(folder);
      for (const generation of known) {
        const guest = await visit(lockOf(folder, generation));
        if (guest !== undefined) return guest;
      }
      const tenant = await own(folder, Math.max(0, ...known) + 1);
      if (tenant !== undefined) return tenant;
    } catch (error) {
      // Another process was faster, or has just removed what this one saw.
      if (attempt >= ATTEMPTS || !['EEXIST', 'ENOENT', 'ECONNRESET', 'EAGAIN'].includes(codeOf(error)))
        throw error;
    }
    // Two that have given way to each other must not meet again.
    await setTimeout(Math.random() * 10);
  }
}

/** Undefined: the owner is dead. */
async function visit(lock: string): Promise<Guest | undefined> {
  const socket = connect(lock);
  try {
    await once(socket, 'connect');
  } catch (error) {
    if (codeOf(error) === 'ECONNREFUSED') return undefined;
    throw error;
  }
  const vacant = new Promise((resolve) => socket.on('error', () => undefined).once('close', resolve));
  socket.resume();
  return { role: 'guest', vacant, release: () => void socket.destroy() };
}

/** Undefined: another process has a lock too. Each looks after it has linked its own, so at least one of two sees the other. */
async function own(folder: string, generation: number): Promise<Owner | undefined> {
  const guests = new Set<Socket>();
  const server = createServer((guest) => {
    guests.add(guest);
    guest.on('error', () => undefined).once('close', () => guests.delete(guest));
    guest.resume();
  });
  const close = (): void => {
    server.close();
    for (const guest of guests) guest.destroy();
  };
  // The lock answers from the moment at which it has its name.
  const draft = join(folder, `new.${randomBytes(4).toString('hex')}`);
  await once(server.listen({ path: draft, exclusive: true }), 'listening').catch((error: unknown) => {
    // libuv reports a missing folder as EACCES.
    readdirSync(folder);
    throw error;
  });
  server.on('error', () => undefined);
  const lock = lockOf(folder, generation);
  try {
    linkSync(draft, lock);
    rmSync(draft);
    const others = generations(folder).filter((other) => other !== generation);
    for (const other of others) {
      const rival = await visit(lockOf(folder, other)).catch(() => undefined);
      if (rival === undefined && other < generation) rmSync(lockOf(folder, other), { force: true });
      if (rival === undefined) continue;
      rival.release();
      rmSync(lock, { force: true });
      close();
      return undefined;
    }
  } catch (error) {
    close();
    throw error;
  }
  // The command `coterie` looks for it.
  const pidFile = join(folder, 'coteried.pid');
  writeFileSync(pidFile, `${process.pid}\n`);
  return {
    role: 'owner',
    release: () => {
      rmSync(pidFile, { force: true });
      rmSync(lock, { force: true });
      close();
    },
  };
}

function generations(folder: string): number[] {
  return readdirSync(folder).flatMap((name) => (/^owner\.\d+$/.test(name) ? [Number(name.slice(6))] : []));
}

function lockOf(folder: string, generation: number): string {
  return join(folder, `owner.${generation}`);
}

function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? '';
}
