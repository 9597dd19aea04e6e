import assert from 'node:assert/strict';
import { OLDEST_RELEASE } from '../../dist/oldest-release.js';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, ServiceEngine, definePlugin, inject, type Plugin } from '@coterie/contract';
import { defineEngine, table } from '@coterie/sdk/define';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { rehearse } from '../../dist/adapters/rehearsal.js';
import { Executive, type LoadedPlugin } from '../../dist/index.js';
import { load, threeNodes, totem } from '../../../config/dist-test/files.js';
import { SimulatedNetwork } from './simulated-network.js';

const TEXT = `${totem.replace('udpu', 'sim')}${threeNodes}quorum {\nprovider: any\n}\n`;
const configuration = () => load(TEXT, { transports: ['sim'] }).configuration!;

function withTransport(plugin: Plugin): LoadedPlugin[] {
  return Object.entries({ sim: new SimulatedNetwork(new ManualTime()).plugin(), shop: plugin }).map(
    ([name, plugin]) => ({
      manifest: { name, services: [] } as never,
      packageName: name,
      version: '1',
      plugin,
    }),
  );
}

describe('A node that is being constructed', () => {
  function construct({
    custodian,
    active = true,
    supervisor,
  }: {
    custodian?: object;
    active?: boolean;
    supervisor?: object;
  }) {
    @ServiceEngine({ name: 'shop', service: 1100 })
    class Shop {
      readonly active = active;

      constructor(@inject(Cluster) cluster: Cluster) {
        if (custodian) cluster.agreement!.custody!.follow({ voters: [], ...custodian } as never);
      }

      check() {
        return [{ code: 'COTERIE_E_CONFIG_VALUE', message: 'runs', setting: 'shop' } as const];
      }
    }
    const [time, log] = [new ManualTime(), new RecordedLog()];
    const executive = new Executive(configuration(), withTransport(definePlugin({ engines: [Shop] })), {
      ...{
        clock: time,
        timers: time,
        listener: undefined,
        uid: 0,
        logs: () => log,
        random: { below: () => 0 },
      },
      storage: { read: () => undefined, write: () => undefined, save: () => Promise.resolve() },
      ringIds: { load: () => 0, reserve: (_, done) => done(), prepare: () => true },
      ...(supervisor && {
        supervisor: { ...supervisor, supervise: () => (_: string, run: unknown) => run } as never,
      }),
    });
    return {
      runs: executive.check().some(({ message }) => message === 'runs.'),
      held: executive.database.get('runtime.services.shop.held')?.value,
      lines: log.lines.flatMap(({ level, message }) =>
        message.includes('suspended') ? `${level} ${message}` : [],
      ),
    };
  }

  it('takes an engine with a supported SDK, and one that keeps no epochs', () => {
    for (const engine of [{}, { supervisor: {} }, { custodian: { node: { lastEpoch: 0 } } }])
      assert.deepEqual(construct(engine), { runs: true, held: undefined, lines: [] });
  });

  it('leaves out an engine whose SDK is too old, and logs an error', () => {
    const held = `its SDK is too old; upgrade that SDK to ${OLDEST_RELEASE} first`;
    assert.deepEqual(construct({ custodian: { node: {} } }), {
      runs: false,
      held,
      lines: [`error shop is suspended: ${held}`],
    });
  });

  it('leaves out an engine that the supervisor has banned, and logs a warning', () =>
    assert.deepEqual(construct({ supervisor: { banned: () => 'loops' } }), {
      runs: false,
      held: 'loops',
      lines: ['warn shop is suspended: loops'],
    }));

  it('leaves out an engine that the configuration does not use, whatever its SDK is', () =>
    assert.deepEqual(construct({ active: false, custodian: {} }), {
      runs: false,
      held: undefined,
      lines: [],
    }));
});

describe('The check of a configuration', () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-rehearsal-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  class Silent {
    async start(): Promise<void> {}
    async stop(): Promise<void> {}
  }
  class Strict extends Silent {
    check() {
      return [{ code: 'COTERIE_E_CONFIG_VALUE', message: 'a front-end objects', setting: 'totem' } as const];
    }
  }

  it("includes the problems of front-ends only if it knows the daemon's places", async () => {
    const plugins = withTransport(definePlugin({ frontEnds: [Silent, Strict] }));
    const found = async (places?: object): Promise<string[]> =>
      (await rehearse(configuration(), plugins, places as never)).map(({ message }) => message);
    const others = await found();
    assert.ok(!others.join().includes('front-end') && !others.join().includes('undefined'));
    assert.deepEqual(await found({ runDir: folder, stateDir: folder }), [...others, 'a front-end objects.']);
  });
});

describe('A node without a plugin that stores data', () => {
  for (const durable of [undefined, false])
    it(`${durable === false ? 'accepts' : 'refuses'} an engine with tables and durable: ${durable}`, async () => {
      const tables = { rows: table() };
      const shop = defineEngine({
        name: 'shop',
        tables,
        commands: {},
        ...(durable === false && { durable }),
      });
      const problems = await rehearse(
        configuration(),
        withTransport(definePlugin({ engines: [shop.engine] })),
      );
      const lacksStore = problems.some(({ message }) => message.includes('has no plugin that stores data'));
      assert.equal(lacksStore, durable === undefined);
    });
});
