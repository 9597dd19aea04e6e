import assert from 'node:assert/strict';
import {
  CommitHooks,
  definePlugin,
  empty,
  extend,
  type Client,
  type Commit,
  type CommitHook,
} from '@coterie/sdk';
import { EngineAdmin, type EngineDefinition } from '@coterie/sdk/define';
import type { Gap } from '@coterie/store-leveldb/internal';
import { StreamServer } from '@coterie/test-support';
import { cluster, type SimulatedClient, type SimulatedCluster } from '@coterie/testkit';
import { Selection, TableNames, changesSince } from '../dist/archive/calls.js';
import type { CallFlags } from '../dist/archive/flags.js';
import { listChanges } from '../dist/archive/list-changes.js';
import { undoCalls, type UndoRequest } from '../dist/archive/undo-calls.js';

const bytesOf = ({ buffer, byteOffset, byteLength }: DataView): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

function unnamed(commit: Commit): Commit {
  const header = (line: string): string => JSON.stringify((JSON.parse(line) as unknown[]).slice(0, 4));
  return { ...commit, text: commit.text.replace(/^[^\n]+/, header) };
}

/** The engine, or the version of it that each node runs. */
type Code = EngineDefinition | ((node: number) => EngineDefinition);

export interface ListedRow {
  readonly id: string;
  readonly time: string;
  readonly command: string;
  readonly user: string | null;
  readonly table: string;
  readonly key: unknown;
  readonly before?: unknown;
  readonly after?: unknown;
}

/** A simulated cluster whose commits stay in memory, and the code of `changes` and `undo` on its node 1. */
export class SimulatedArchive {
  readonly c: SimulatedCluster;
  /** What the last undo has printed. */
  output = '';
  /** How many calls the last listing could not judge. */
  doubts = 0;
  /** The commits in this period count as missing. */
  gap: Gap | undefined;
  /** Says which of the commits from now on lose their notes, as if release 0.1.11 had made them. */
  isUnnamed: (commit: Commit) => boolean = () => false;
  private readonly commits = new Map<string, Commit>();
  private tip = '';
  private server!: StreamServer;

  private constructor(
    private code: Code,
    nodes: number,
    seed: number,
  ) {
    const hook: CommitHook = {
      follow: () => (commit) => {
        if (commit.follows === commit.position || this.commits.has(commit.position)) return;
        this.commits.set((this.tip = commit.position), this.isUnnamed(commit) ? unnamed(commit) : commit);
      },
    };
    const plugin = definePlugin({ provides: [extend(CommitHooks, { useValue: hook })] });
    this.c = cluster({ nodes, seed, plugins: (node) => [{ name: 'hook', plugin }, this.engineOn(node)] });
  }

  static async start(code: Code, { nodes = 1, seed = 1 } = {}): Promise<SimulatedArchive> {
    const archive = new SimulatedArchive(code, nodes, seed);
    const { c } = archive;
    c.start();
    await c.settled();
    const programs = new Map<Client, SimulatedClient>();
    archive.server = await StreamServer.start({
      nodeId: 1,
      connect(client, service) {
        const program = c.node(1).connect(service);
        program.onFrame = ({ kind, id, error, body }) =>
          kind === 'event'
            ? client.dispatch(id, empty, undefined, bytesOf(body))
            : client.respond(id, error, empty, undefined, bytesOf(body));
        programs.set(client, program);
        return true;
      },
      request: (client, id, body) => programs.get(client)!.request(id, empty, undefined, bytesOf(body)),
      disconnect: (client) => programs.get(client)!.disconnect(),
    });
    return archive;
  }

  private get engine(): EngineDefinition {
    return this.engineOn(1);
  }

  private engineOn(node: number): EngineDefinition {
    return typeof this.code === 'function' ? this.code(node) : this.code;
  }

  stop(): Promise<void> {
    return this.server[Symbol.asyncDispose]();
  }

  /** Restarts all nodes with other code. */
  async deploy(code: Code): Promise<void> {
    this.code = code;
    for (const node of this.c.ids) {
      this.c.restart(node);
      await this.c.settled();
    }
  }

  /** Returns a time that lies between all earlier and all later calls. */
  async mark(): Promise<string> {
    await this.c.run(500);
    const time = new Date(Math.ceil(this.c.wall)).toISOString();
    await this.c.run(500);
    return time;
  }

  /** Runs the simulation until the work of an administrator has ended. */
  async administer<T>(work: (admin: EngineAdmin) => Promise<T>): Promise<T> {
    let hasEnded = false;
    const result = (async () => {
      await using admin = await EngineAdmin.connect(this.engine, { runDir: this.server.runDir });
      return await work(admin);
    })().finally(() => (hasEnded = true));
    result.catch(() => undefined);
    while (!hasEnded) await this.c.run(1);
    return result;
  }

  /**
   * Returns false where the command would exit with 1.
   * @param prepare may intercept the calls of the client
   */
  undo(
    flags: UndoRequest['flags'] & { id?: string },
    prepare?: (admin: EngineAdmin) => void,
  ): Promise<boolean> {
    this.output = '';
    return this.administer((admin) => {
      prepare?.(admin);
      return undoCalls(admin, {
        engine: this.engine.name,
        id: flags.id,
        flags: { yes: true, ...flags },
        openReader: async () => this,
        log: (line) => (this.output += `${line}\n`),
      });
    });
  }

  /** The id with which the last undo can be undone. */
  get lastId(): string {
    return /\nTo undo this: coterie undo \w+ (\S+)\n$/.exec(this.output)?.[1] ?? assert.fail(this.output);
  }

  async list(flags: CallFlags, json: boolean, only: { table?: string; key?: unknown } = {}): Promise<string> {
    const names = new TableNames((await this.administer((admin) => admin.schema())).tables);
    const selection = new Selection(flags);
    const changes = changesSince(this, this.engine.name, selection.since, () => undefined);
    let text = '';
    this.doubts = 0;
    const onDoubt = (): void => void this.doubts++;
    for await (const part of listChanges(changes, { selection, names, json, onDoubt, ...only })) text += part;
    return text;
  }

  async changes(flags: CallFlags): Promise<ListedRow[]> {
    const lines = (await this.list(flags, true)).split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as ListedRow);
  }

  async *textsSince(_engine: string, since: number): AsyncGenerator<string[] | Gap, void> {
    const path: Commit[] = [];
    for (
      let each = this.commits.get(this.tip);
      each && each.time >= since;
      each = this.commits.get(each.follows)
    )
      path.push(each);
    const { gap } = this;
    let isReported = false;
    for (const { time, text } of path.reverse())
      if (gap === undefined || time <= gap.from! || time > gap.to) yield [text];
      else if (!isReported) {
        isReported = true;
        yield gap;
      }
  }
}
