import assert from 'node:assert/strict';
import { plugin } from '@coterie/engine-admin';
import {
  ConfigurationEditor,
  CsError,
  definePlugin,
  type AgreedSettings,
  type NodeId,
  type ReloadReport,
} from '@coterie/sdk';
import { listedNodes } from '@coterie/sdk/internal';
import { json } from '@coterie/sdk/json';
import { cluster, type SimulatedCluster } from '@coterie/testkit';

const [SERVICE, APPLY] = [75, 1];
const Anything = json<object>();

export interface Answer {
  readonly applied: boolean;
  readonly failures: readonly string[];
}

/** A file with the few settings that the simulated disks understand. */
export function file(token: number, nodes: readonly NodeId[] = [1, 2, 3], version = 1): string {
  return `totem {\n  config_version: ${version}\n  token: ${token}\n}\nnodes: ${nodes.join(' ')}\n`;
}

function settingsOf(text: string): AgreedSettings {
  const read = (key: string): string => new RegExp(`${key}: (.*)`).exec(text)?.[1] ?? '0';
  const votes = read('nodes')
    .split(' ')
    .map((node) => [`quorum_votes of node ${node}`, '1'] as const);
  return {
    nodelist: read('nodes'),
    'totem.token': read('token'),
    'totem.config_version': read('config_version'),
    'quorum.provider': 'corosync_votequorum',
    ...Object.fromEntries(votes),
  };
}

/** A simulated cluster whose nodes have a corosync.conf on a slow disk. */
export class World {
  readonly c: SimulatedCluster;
  readonly files = new Map<NodeId, string>();
  /** The nodes whose disks are full. */
  readonly full = new Set<NodeId>();

  /** @param plain the nodes that lack the plugin */
  constructor(nodes = 3, seed = 1, plain: readonly NodeId[] = []) {
    const plugins = (id: NodeId) =>
      plain.includes(id)
        ? []
        : [
            { name: 'disk', plugin: definePlugin({ provides: [editorOf(this, id)] }) },
            { name: 'admin', plugin },
          ];
    this.c = cluster({ nodes, seed, plugins });
    for (const id of this.c.ids) this.write(id, file(1000, this.c.ids));
  }

  async start(): Promise<this> {
    this.c.start();
    await this.settle();
    return this;
  }

  async settle(): Promise<void> {
    await this.c.settled();
    await this.c.run(1000);
  }

  write(id: NodeId, text: string): void {
    const settings = settingsOf(text);
    this.files.set(id, text);
    const totem = { token: settings['totem.token']!, config_version: settings['totem.config_version']! };
    this.c.write({ totem }, id);
    this.c.list(listedNodes(settings), id);
  }

  /** Sends the request. The result has the answer once it has come. */
  ask(id: NodeId, text: string, options: object = {}): { answer?: Answer | 'again'; kill(): void } {
    const client = this.c.node(id).connect(SERVICE);
    const call: ReturnType<World['ask']> = { kill: () => client.disconnect() };
    client.onFrame = ({ error, body }) => {
      const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
      call.answer = error === CsError.TRY_AGAIN ? 'again' : (JSON.parse(bytes.toString()) as Answer);
    };
    client.request(APPLY, Anything, { text, ...options });
    return call;
  }

  async apply(id: NodeId, text: string, options: object = {}): Promise<Answer> {
    for (let attempt = 0; attempt < 10; attempt++) {
      const call = this.ask(id, text, options);
      assert(await this.c.runUntil(() => call.answer !== undefined), 'no answer');
      if (typeof call.answer === 'object') return call.answer;
      // As the real client does: the last apply may not have been cancelled yet.
      await this.c.run(100);
    }
    assert.fail('the daemon stays busy');
  }

  key(id: NodeId, key: string): unknown {
    return this.c.node(id).executive.database.get(key)?.value;
  }

  /** The token timeout in force on each running node. */
  get tokens(): unknown[] {
    return this.c.nodes.map(({ id }) => this.key(id, 'totem.token'));
  }
}

function editorOf(world: World, id: NodeId) {
  const { c, files, full } = world;
  /** Never resolves if the daemon dies meanwhile. */
  const disk = (): Promise<void> => {
    const node = c.alive(id);
    return new Promise((resolve) => c.schedule.after(5 + 7 * id, () => node?.alive && resolve()));
  };

  class Editor implements ConfigurationEditor {
    readonly path = '/simulated/corosync.conf';
    settings = settingsOf(this.read());

    read(): string {
      return files.get(id)!;
    }

    preview(text: string): Promise<ReloadReport> {
      const settings = settingsOf(text);
      const none = { changed: [], warnings: [], errors: [] };
      const isListed = listedNodes(settings).includes(id);
      return Promise.resolve(
        isListed ? { ...none, settings } : { ...none, errors: ['unlisted'], unlisted: true },
      );
    }

    async stage(): Promise<void> {
      await disk();
      if (full.has(id)) throw new Error('ENOSPC');
    }

    discard(): Promise<void> {
      return disk();
    }

    async install(text: string): Promise<void> {
      await this.stage();
      world.write(id, text);
      await disk();
    }

    reload(): Promise<ReloadReport> {
      this.settings = settingsOf(this.read());
      c.alive(id)?.reload();
      return this.preview(this.read());
    }

    onChange(): () => void {
      return () => undefined;
    }
  }
  return { token: ConfigurationEditor, useClass: Editor, scope: 'daemon' } as const;
}
