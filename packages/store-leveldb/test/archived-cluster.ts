import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import {
  CommitHooks,
  Database,
  definePlugin,
  extend,
  provide,
  type Config,
  type Storage,
} from '@coterie/sdk';
import { cluster, type SimulatedCluster, type SimulatedPlugin } from '@coterie/testkit';
import { answerReader } from '../dist/archive/answer.js';
import { Archive, OwnArchive, type ArchiveSettings } from '../dist/archive/archive.js';
import { StoreEngine } from '../dist/engine.js';
import { ArchiveReader } from '../dist/reading/reader.js';
import type { LevelStores } from '../dist/stores.js';

const STEP_MS = 20;
/** A node that answers a reader looks at its progress this often, by the real clock. */
const POLL_MS = 10;

export interface Layout {
  readonly folder: string;
  readonly seed: number;
  /** Whether all nodes write into one archive. */
  readonly isShared: boolean;
  readonly engineOf: (node: number) => SimulatedPlugin;
  readonly hasArchive: (node: number) => boolean;
}

/**
 * Three simulated nodes with the real archive, which writes real files and copies over the simulated ring. Until this is
 * disposed, the clocks and timeouts of the process are those of the simulation.
 */
export class ArchivedCluster {
  readonly c: SimulatedCluster;
  private readonly archives = new Map<number, Archive>();
  private readonly realTimers = { setTimeout, clearTimeout };
  private readonly realNow = Object.getOwnPropertyDescriptor(Date, 'now')!;
  private clockErrorMs = 0;

  constructor(private readonly layout: Layout) {
    const { seed, engineOf, hasArchive } = layout;
    const plugins = (node: number) => [...(hasArchive(node) ? [this.pluginOf(node)] : []), engineOf(node)];
    const c = (this.c = cluster({ nodes: 3, seed, plugins }));
    Object.defineProperty(Date, 'now', { ...this.realNow, value: () => this.now });
    performance.now = () => c.now;
    Object.assign(globalThis, {
      setTimeout(run: () => void, ms: number) {
        const timer = { isCleared: false, unref: () => timer };
        c.schedule.after(ms, () => timer.isCleared || run());
        return timer;
      },
      clearTimeout: (timer: { isCleared: boolean }) => void (timer.isCleared = true),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end('crash', ...this.c.nodes.map(({ id }) => id));
    Object.assign(globalThis, this.realTimers);
    Object.defineProperty(Date, 'now', this.realNow);
    Reflect.deleteProperty(performance, 'now');
  }

  /** What the wall clocks of the nodes show. */
  get now(): number {
    return Math.floor(this.c.wall + this.clockErrorMs);
  }

  folderOf(node: number): string {
    return join(this.layout.folder, this.layout.isShared ? 'shared' : `node-${node}`);
  }

  key(node: number, name: string): unknown {
    return this.c.node(node).executive.database.get(`runtime.${name}`)?.value;
  }

  stepClocks(ms: number): void {
    this.clockErrorMs += ms;
    for (const node of this.c.ids) this.c.setClock(node, this.clockErrorMs);
  }

  /** The files take no virtual time, so no result depends on the speed of the disk. */
  async runUntil(holds: () => boolean, pauseMs = 0): Promise<void> {
    for (const end = this.c.now + 120_000; !holds(); await this.filesWritten()) {
      assert.ok(this.c.now < end, `two minutes have passed without ${holds.toString()}`);
      await this.c.run(STEP_MS);
      if (pauseMs > 0) await sleep(pauseMs);
    }
  }

  run(ms: number): Promise<void> {
    const end = this.c.now + ms;
    return this.runUntil(() => this.c.now >= end);
  }

  async runFor<T>(work: Promise<T>, pauseMs = 0): Promise<T> {
    let hasEnded = false;
    const end = (): boolean => (hasEnded = true);
    work.then(end, end);
    await this.runUntil(() => hasEnded, pauseMs);
    return work;
  }

  ready(): Promise<void> {
    const { c } = this;
    return this.runUntil(() => c.stable && c.nodes.every(({ id }) => this.key(id, 'state.ready') === 1));
  }

  /** The commits that wait in the memory of these nodes never reach their archives. */
  async end(how: 'kill' | 'crash' | 'leave', ...nodes: number[]): Promise<void> {
    for (const node of nodes) this.c[how](node);
    await this.runUntil(() => nodes.every((node) => this.c.alive(node) === undefined));
    await this.filesWritten();
    for (const node of nodes) {
      const disk = this.archives.get(node)?.['disk'];
      if (disk !== undefined) disk.logs.run = disk.backups.run = () => new Promise<never>(() => undefined);
      this.archives.delete(node);
    }
  }

  wipeArchive(node: number): void {
    rmSync(this.folderOf(node), { recursive: true, force: true });
  }

  /** Asks a node for its archive, as the commands do. */
  async readerOn(node: number): Promise<ArchiveReader> {
    const answer = await this.runFor(answerReader(this.archives.get(node)!, ''), POLL_MS);
    return ArchiveReader.of(answer, assert.fail);
  }

  private async filesWritten(): Promise<void> {
    for (; ; await sleep(1)) {
      // The other lane may wait for the ring.
      for (const archive of this.archives.values()) await archive['disk'].logs.run(() => Promise.resolve());
      await setImmediate();
      if (!process.getActiveResourcesInfo().some((name) => /^FSReq|CloseReq$/.test(name))) return;
    }
  }

  /** Like the real plugin, except that the stores and the timer of the ticks are simulated. */
  private pluginOf(id: number): SimulatedPlugin {
    const { c, archives, layout } = this;
    const create = ({ database }: { database: Database }): Archive => {
      const disk = c.disk(id);
      const stores = { stored: () => [] } as unknown as LevelStores;
      const storage = { folder: layout.folder, read: disk.read.bind(disk), save: disk.save.bind(disk) };
      const section: ArchiveSettings = { archive: this.folderOf(id), keep_hours: 24, exclude: '' };
      const config = { section } as Config<ArchiveSettings>;
      const archive = new Archive(stores, storage as Storage, config, database);
      archives.set(id, archive);
      return archive;
    };
    const start = (archive: Archive): void => {
      const node = c.node(id);
      Object.assign(archive['stores'], { sources: node['sources'] });
      const ticks = node.process.timer(() => (archive.tick(), ticks.start(1000)));
      ticks.start(1000);
    };
    const provides = [
      provide(OwnArchive, {
        inject: { database: Database },
        useFactory: create,
        scope: 'plugin',
        start,
        quiesce: (archive) => archive.quiesce(),
        stop: (archive) => archive.stop(),
      }),
      extend(CommitHooks, { inject: { archive: OwnArchive }, useFactory: ({ archive }) => archive }),
    ];
    return { name: 'store', plugin: definePlugin({ engines: [StoreEngine], provides }) };
  }
}
