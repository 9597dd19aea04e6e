import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { linkSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { makeFolderSync } from '@coterie/sdk/internal';

/** An unusable folder fails with the same errors as a lost race, but every time. */
const MAX_ATTEMPTS = 100;

/** This process runs the node of a run folder. */
export interface Primary {
  readonly role: 'primary';
  release(): void;
}

/** Another process does. */
export interface Secondary {
  readonly role: 'secondary';
  /** Resolves when the primary has gone, or after {@link release}. */
  readonly primaryGone: Promise<unknown>;
  release(): void;
}

/**
 * Elects the primary process of a run folder among the processes of a host. The lock is a listening socket, so it ends
 * with its process. Nobody replaces the socket of a dead primary, because two could do so at once: the next primary
 * links its own to the next number.
 */
export async function electPrimary(folder: string): Promise<Primary | Secondary> {
  for (let attempt = 1; ; attempt++) {
    try {
      makeFolderSync(folder, 0o700);
      const known = generations(folder);
      for (const generation of known) {
        const secondary = await connectToPrimary(lockOf(folder, generation));
        if (secondary !== undefined) return secondary;
      }
      const primary = await becomePrimary(folder, Math.max(0, ...known) + 1);
      if (primary !== undefined) return primary;
    } catch (error) {
      // Another process was faster, or has just removed what this one saw.
      if (attempt >= MAX_ATTEMPTS || !['EEXIST', 'ENOENT', 'ECONNRESET', 'EAGAIN'].includes(codeOf(error)))
        throw error;
    }
    // Two that have given way to each other must not meet again.
    await setTimeout(Math.random() * 10);
  }
}

/** Returns undefined if the primary is dead. */
async function connectToPrimary(lock: string): Promise<Secondary | undefined> {
  const socket = connect(lock);
  try {
    await once(socket, 'connect');
  } catch (error) {
    if (codeOf(error) === 'ECONNREFUSED') return undefined;
    throw error;
  }
  const primaryGone = new Promise((resolve) => socket.on('error', () => undefined).once('close', resolve));
  socket.resume();
  return { role: 'secondary', primaryGone, release: () => void socket.destroy() };
}

/**
 * Returns undefined if another process has a lock too. Each checks after it has linked its own, so at least one of two
 * sees the other.
 */
async function becomePrimary(folder: string, generation: number): Promise<Primary | undefined> {
  const secondaries = new Set<Socket>();
  const server = createServer((secondary) => {
    secondaries.add(secondary);
    secondary.on('error', () => undefined).once('close', () => secondaries.delete(secondary));
    secondary.resume();
  });
  const close = (): void => {
    server.close();
    for (const secondary of secondaries) secondary.destroy();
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
      const contender = await connectToPrimary(lockOf(folder, other)).catch(() => undefined);
      if (contender === undefined && other < generation) rmSync(lockOf(folder, other), { force: true });
      if (contender === undefined) continue;
      contender.release();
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
    role: 'primary',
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
