import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import type { LocalRegistry } from '@coterie/test-support/projects/registry';
import { Workshop } from '@coterie/test-support/projects/workshop';

const GUESTS = `import { GreeterService } from '@acme/greeter';
import { Locks } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';

export const plugin = defineEngine({
  name: 'guests',
  inject: { greeter: GreeterService, locks: Locks },
  tables: { fences: table<string>() },
  expose: { calls: ['arrive'] },
  schemas: { arrive: [{ type: 'string' }] },
  internal: { note: ({ fences }, name: string, fence: string) => void fences.set(name, fence) },
  actions: {
    async register({ locks, call }, name: string) {
      const fence = await locks.request('desk', ({ fence, signal }) => (signal.throwIfAborted(), fence));
      await call('note', name, String(fence));
    },
  },
  commands: { arrive: ({ after }, name: string) => void after(0, 'register', name), evict: ({ fences }) => fences.clear() },
  queries: { welcome: ({ greeter }, name: string) => greeter.greet(name), fence: ({ fences }, name: string) => fences.get(name) },
});
`;

const AUDIT = `import { CallHooks, definePlugin, extend, Logger } from '@coterie/sdk';

export const plugin = definePlugin({
  provides: [
    extend(CallHooks, {
      inject: { log: Logger },
      useFactory: ({ log }) => ({
        observe: ({ engine, method, caller, user }) => ({ status }) =>
          log.info(['audit', engine, method, user?.id ?? caller.pid, status].join(' ')),
        check: ({ method }) => (['evict', 'claim'].includes(method) ? 'ask the manager' : undefined),
      }),
    }),
  ],
});
`;

export interface Json {
  version: string;
  [key: string]: unknown;
}

export function changeJson(folder: string, change: (json: Json) => unknown): void {
  const file = join(folder, 'package.json');
  const json = JSON.parse(readFileSync(file, 'utf8')) as Json;
  change(json);
  writeFileSync(file, JSON.stringify(json, undefined, 2));
}

/** A third party, who generates plugins and publishes them. */
export class Publisher {
  private readonly workshop = new Workshop();

  constructor(private readonly registry: LocalRegistry) {}

  /** The service greeter, the engine guests that depends on it, the call hook audit, and a fork of quorum. */
  async publish(): Promise<void> {
    const { workshop } = this;
    const greeter = workshop.generate('service', '@acme/greeter');
    await this.registry.type(greeter, 'npm publish');

    const audit = workshop.generate('service', '@acme/audit');
    writeFileSync(join(audit, 'src/plugin.ts'), AUDIT);

    const guests = workshop.generate('engine', '@acme/guests');
    writeFileSync(join(guests, 'src/engine.ts'), GUESTS);
    changeJson(guests, (json) => (json['dependencies'] = { '@acme/greeter': '^0.1.0' }));
    cpSync(greeter, join(guests, 'node_modules/@acme/greeter'), { recursive: true });

    await Promise.all(
      [audit, guests, this.forkOfQuorum()].map((folder) => this.registry.type(folder, 'npm publish')),
    );
  }

  /** Publishes greeter 0.1.1, which greets with an exclamation mark. */
  async publishUpgrade(): Promise<void> {
    const next = this.workshop.spoil(
      join(this.workshop.folder, 'greeter'),
      'src/plugin.ts',
      '${name}`',
      '${name}!`',
    );
    changeJson(next, (json) => (json.version = '0.1.1'));
    await this.registry.type(next, 'npm publish');
  }

  remove(): void {
    this.workshop.remove();
  }

  private forkOfQuorum(): string {
    const folder = join(this.workshop.folder, 'quorum');
    cpSync(join(ROOT, 'packages/engine-quorum'), folder, {
      recursive: true,
      filter: (path) => !/\/(src|test|dist-test|node_modules)$/.test(path),
    });
    changeJson(folder, (json) => {
      Object.assign(json, { name: '@acme/quorum', peerDependencies: { '@coterie/sdk': '^0.1.3' } });
      delete (json['coterie'] as Json)['commands'];
      for (const key of ['dependencies', 'peerDependenciesMeta']) delete json[key];
    });
    return folder;
  }
}
