import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { FileStorage } from '@coterie/platform';
import type { Cluster, Commit, Config, Database, DatabaseValue, Logger, StoreRecord } from '@coterie/sdk';
import { answerReader } from '../dist/archive/answer.js';
import { Archive, type ArchiveSettings } from '../dist/archive/archive.js';
import { commitsOf } from '../dist/archive/chunks.js';
import { contentsOf, foldersIn } from '../dist/archive/files.js';
import { NO_POSITION, countOf, timeOf } from '../dist/archive/positions.js';
import { StoreEngine } from '../dist/engine.js';
import { LevelStores } from '../dist/stores.js';

export const HOUR = 3_600_000;

/** The wall clock of these tests, which follows the monotonic clock. */
export const now = (): number => Date.UTC(2030, 0, 1) + Math.floor(performance.now());

/** Lets the tests of a suite move both clocks ahead. */
export function movableClocks(): (ms: number) => void {
  const wall = Object.getOwnPropertyDescriptor(Date, 'now')!;
  const monotonic = performance.now.bind(performance);
  let offset = 0;
  beforeEach(() => {
    offset = 0;
    Object.defineProperty(Date, 'now', { ...wall, value: now });
    performance.now = () => monotonic() + offset;
  });
  afterEach(() => {
    Object.defineProperty(Date, 'now', wall);
    Reflect.deleteProperty(performance, 'now');
  });
  return (ms) => void (offset += ms);
}

/** Stands for a ring with one engine, whose commits are safe at once. */
export class FakeRing {
  readonly running = new Set<ArchivingNode>();
  listed = [1, 2, 3];
  position = NO_POSITION;
  generation = 0;
  messages = 0;

  constructor(public history = '1000-1') {}

  write(text: string, time = Math.max(now(), timeOf(this.position))): void {
    const follows = this.position;
    this.position = `${countOf(follows) + 1}.${time}`;
    for (const node of this.running) node.receive({ follows, position: this.position, time, text });
  }
}

export interface NodeOptions extends Partial<ArchiveSettings> {
  /** The name of the engine, or null for a node without one. Default: `shop`. */
  readonly engine?: string | null;
  readonly hasTables?: boolean;
  readonly durable?: boolean;
}

/** The real archive and the real engine `store` of one node, with real files. */
export class ArchivingNode {
  readonly archive: Archive;
  readonly keys = new Map<string, DatabaseValue>();
  /** Writes that this node has applied, but that are not safe yet, lead to this position. */
  unsafePosition: string | undefined;
  quorate = true;
  readonly store: StoreEngine;
  private readonly listener: ((commit: Commit) => void) | undefined;

  constructor(
    readonly ring: FakeRing,
    readonly id: number,
    stateFolder: string,
    { engine = 'shop', hasTables = true, durable = true, ...settings }: NodeOptions = {},
  ) {
    const { keys } = this;
    const storage = new FileStorage(stateFolder);
    const stores = new LevelStores(storage, {} as Logger);
    const database = {
      keys: (prefix: string) => [...keys.keys()].filter((key) => key.startsWith(prefix)),
      set: (key: string, value: DatabaseValue) => void keys.set(key, value),
      delete: (key: string) => keys.delete(key),
    } as Database;
    const section = { keep_hours: 24, exclude: 'web', ...settings };
    this.archive = new Archive(stores, storage, { section } as Config<ArchiveSettings>, database);
    const cluster = Object.defineProperties(
      { nodeId: id, synchronising: false, multicast: this.multicast },
      {
        quorate: { get: () => this.quorate },
        nodes: { get: () => ring.listed },
        view: { get: () => ({ members: [...ring.running].map((node) => node.id) }) },
      },
    ) as unknown as Cluster;
    const stability = { reached: (listener: (stable: boolean) => void) => listener(this.quorate) };
    this.store = new StoreEngine(stores, database, cluster, stability, this.archive);
    const position = (): string => this.unsafePosition ?? ring.position;
    const records = (): StoreRecord[] =>
      ring.position === NO_POSITION
        ? []
        : Object.assign<StoreRecord[], object>([['state', Buffer.from(position())]], {
            history: ring.history,
          });
    if (engine !== null && durable) stores.open(engine, id, () => (this.quorate ? records() : undefined));
    const time = (): number | undefined => (this.quorate ? now() : undefined);
    if (engine !== null && hasTables)
      this.listener = this.archive.follow({
        name: engine,
        durable,
        position,
        time,
        generation: () => ring.generation,
      });
    ring.running.add(this);
    for (const node of ring.running) node.store.onView();
    if (ring.position !== NO_POSITION)
      this.receive({ follows: ring.position, position: ring.position, time: now(), text: '' });
  }

  get files(): string[] {
    const { folder } = this.archive;
    const names = existsSync(folder!) ? readdirSync(folder!, { recursive: true, encoding: 'utf8' }) : [];
    return names.filter((name) => name.includes('.')).map((name) => join(folder!, name));
  }

  receive(commit: Omit<Commit, 'history' | 'generation'>): void {
    this.listener?.({ ...commit, history: this.ring.history, generation: this.ring.generation });
  }

  problem(kind: 'lag' | 'history'): string | undefined {
    return this.keys.get(`runtime.problem.store.archive_${kind}`)?.value as string | undefined;
  }

  /** Waits for the work that the archive has begun. */
  async rest(): Promise<void> {
    for (const each of this.archive.engines.values()) await each['tending'];
    await this.archive['disk'].backups.run(() => Promise.resolve());
  }

  /** Lets the archive finish all work that is due, and publish its state. */
  async settle(): Promise<void> {
    const { archive } = this;
    const idle = (): Promise<void> => archive['disk'].backups.run(() => Promise.resolve());
    if (this.quorate) await answerReader(archive, '');
    await idle();
    archive['sweep'].at = -Infinity;
    archive.tick();
    await idle();
    archive.tick();
    await idle();
  }

  /** Returns the texts of the commits in the whole archive, without repetitions. */
  async texts(): Promise<string[]> {
    const texts = new Set<string>();
    for (const { path } of await foldersIn(this.archive.folder!))
      for (const chunk of (await contentsOf(path)).chunks)
        for (const { text } of (await commitsOf(chunk)) ?? []) texts.add(text);
    return [...texts].filter(Boolean).sort();
  }

  async stop(): Promise<void> {
    if (this.ring.running.delete(this)) await this.archive.stop();
  }

  private readonly multicast = (id: number, _: unknown, message: Uint8Array): boolean => {
    this.ring.messages++;
    setImmediate(() => {
      for (const { store } of this.ring.running)
        store[(['want', 'part', 'barrier'] as const)[id]!](message, this.id);
    });
    return true;
  };
}
