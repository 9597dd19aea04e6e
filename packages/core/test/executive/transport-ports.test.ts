import assert from 'node:assert/strict';
import { planReload, type Configuration, type LoadInput } from '@coterie/config';
import {
  KeyChange,
  Links,
  ServiceEngine,
  TransportContext,
  definePlugin,
  inject,
  value,
  type LinkStatus,
  type Member,
  type Plugin,
  type Transport,
} from '@coterie/contract';
import type { Manifest } from '@coterie/contract/manifest';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { Executive } from '../../dist/index.js';
import { StoredRingId } from '@coterie/platform';
import { keyFile, loaded, nodelist } from '../../../config/dist-test/files.js';

const change = { pending: false, use: () => undefined, finish: () => undefined };
const status: LinkStatus = { link: 0, address: '10.0.0.2', up: true, reason: undefined };

/** Remembers what it is told, as far as it hears of it. */
class Recorder implements Transport {
  static last: Recorder;
  readonly told: TransportContext[] = [];
  members: readonly Member[] = [];

  constructor(@inject(TransportContext) readonly context: TransportContext) {
    Recorder.last = this;
  }

  setMembers(members: readonly Member[]): void {
    this.members = members;
  }

  links = (): readonly LinkStatus[] => [status];
  counters = (): ReadonlyMap<string, number> => new Map();
  open = (): Promise<void> => Promise.resolve();
  close = (): Promise<void> => Promise.resolve();
  broadcast(): void {}
  unicast = (): boolean => true;
  flush(): void {}
  drain(): void {}
}

class Encrypting extends Recorder {
  readonly keyChange: KeyChange = change;

  constructor(@inject(TransportContext) context: TransportContext) {
    super(context);
  }

  reconfigure(context: TransportContext): void {
    this.told.push(context);
  }
}

@ServiceEngine({ name: 'curious', service: 2000 })
class Curious {
  static last: Curious;

  constructor(
    @inject(Links) readonly links: Links,
    @inject(KeyChange, { optional: true }) readonly keyChange: KeyChange | undefined,
  ) {
    Curious.last = this;
  }
}

function run(configuration: Configuration): Executive {
  const plugin = (name: string, plugin: Plugin) => ({
    manifest: { name, kind: 'engine', services: [] as const } as unknown as Manifest,
    ...{ packageName: name, version: '1.0.0', plugin },
  });
  const log = new RecordedLog();
  const time = new ManualTime();
  const storage = { read: () => undefined, write: () => undefined, save: () => Promise.resolve() };
  const transports = { knet: Encrypting, udpu: Encrypting, udp: Encrypting, other: Recorder };
  // The engine comes first, as it does by its name.
  const plugins = [
    plugin('curious', definePlugin({ engines: [Curious] })),
    plugin('t', definePlugin({ transports })),
  ];
  return new Executive(configuration, plugins, {
    ...{ clock: time, timers: time, storage, listener: undefined, uid: 0, random: { below: () => 0 } },
    ...{ ringIds: new StoredRingId(storage, 2, log), logs: () => log },
  });
}

const installed = { transports: ['knet', 'udpu', 'udp', 'other'] };
const sealed = (byte: number): Partial<LoadInput> => ({ ...installed, key: keyFile(byte) });
const file = (...lines: string[]) => ['totem {', 'version: 2', 'cluster_name: x', ...lines, '}\n'].join('\n');
const node = (id: number, name: string, ...more: string[]) => [
  ...[`ring0_addr: 10.0.0.${id}`, `nodeid: ${id}`, `name: ${name}`],
  ...more,
];
const two = nodelist(node(1, 'one'), node(2, 'two'));

describe('the transport of an executive', () => {
  const reload = (executive: Executive, before: Configuration, after: Configuration) => {
    const planned = planReload(before, after, executive.database);
    assert.deepEqual(planned.problems, []);
    executive.reload(planned);
    return planned.configuration;
  };

  it('answers engines about its links, and about its key where it has one', () => {
    run(loaded(file('secauth: on') + two, sealed(1)));
    assert.deepEqual(Curious.last.links.status(), [status]);
    assert.equal(Curious.last.keyChange, change);
    run(loaded(file('transport: other', 'crypto_cipher: none') + two, installed));
    assert.deepEqual(Curious.last.links.status(), [status]);
    assert.equal(Curious.last.keyChange, undefined);
  });

  it('is notified of a reload that changes something for it: links, timers, settings, the key', () => {
    const first = loaded(file('secauth: on') + two, sealed(1));
    const executive = run(first);
    const { told } = Recorder.last;
    assert.deepEqual(Recorder.last.context.key, new Uint8Array(256).fill(1));

    const same = reload(executive, first, loaded(file('secauth: on', 'join: 60') + two, sealed(1)));
    assert.equal(told.length, 0);

    const more = nodelist(node(1, 'one', 'ring1_addr: 10.1.0.1'), node(2, 'two', 'ring1_addr: 10.1.0.2'));
    const wide = reload(executive, same, loaded(file('secauth: on') + more, sealed(1)));
    assert.deepEqual(Recorder.last.members[0]?.links?.[1], { link: 1, address: '10.1.0.1', port: 0 });
    assert.deepEqual(
      told.map(({ members, totem }) => [members.length, totem.declared?.links.length]),
      [[2, 2]],
    );
    assert.equal(executive.database.get('totem.interface.1.bindnetaddr')?.value, '10.1.0.2');

    const renewed = reload(executive, wide, loaded(file('secauth: on') + more, sealed(2)));
    assert.deepEqual(told[1]?.key, new Uint8Array(256).fill(2));
    assert.throws(() => assert.deepEqual(wide.key?.copy(), told[0]?.key), 'the old key is wiped');

    const slow = file('secauth: on', 'token: 10000', 'block_unlisted_ips: no', 'knet_mtu: 1400');
    reload(executive, renewed, loaded(slow + two, sealed(2)));
    const { blockUnlistedIps, declared } = told[2]!.totem;
    assert.deepEqual([blockUnlistedIps, declared?.totem['knet_mtu']], [false, 1400]);
    assert.deepEqual([declared?.links.map(({ link }) => link), declared?.token], [[0], 10_000]);
    assert.equal(executive.database.get('totem.interface.1.bindnetaddr'), undefined);
  });

  it('pings in step with a token timeout that a program sets', () => {
    const executive = run(loaded(file('secauth: on') + two, sealed(1)));
    executive.database.set('totem.token', value.u32(1000));
    const [context] = Recorder.last.told;
    assert.equal(context?.totem.declared?.token, 1000);
    assert.deepEqual(context?.key, new Uint8Array(256).fill(1));
  });

  const quiet = ['crypto_cipher: none', 'block_unlisted_ips: no', 'downcheck: 5000'];

  for (const name of ['udpu', 'udp']) {
    it(`gets block_unlisted_ips and downcheck of a reload: ${name}`, () => {
      const before = loaded(file(`transport: ${name}`, 'crypto_cipher: none') + two, installed);
      const executive = run(before);
      reload(executive, before, loaded(file(`transport: ${name}`, ...quiet) + two, installed));
      assert.deepEqual(
        Recorder.last.told.map(({ totem }) => totem),
        [{ ...before.transportSettings, blockUnlistedIps: false, downcheck: 5000 }],
      );
      assert.equal(executive.database.get('runtime.config.totem.downcheck')?.value, 5000);
      assert.equal(executive.database.get('runtime.config.totem.block_unlisted_ips')?.value, 0);
    });
  }

  it('needs a restart for these two if it is told once', () => {
    const before = loaded(file('transport: other', 'crypto_cipher: none') + two, installed);
    const after = loaded(file('transport: other', ...quiet) + two, installed);
    const { problems, configuration } = planReload(before, after, run(before).database);
    assert.match(JSON.stringify(problems), /totem\.block_unlisted_ips.*totem\.downcheck/);
    assert.deepEqual(configuration.transportSettings, before.transportSettings);
  });

  it('may be one that is told once', () => {
    const before = loaded(file('transport: other', 'crypto_cipher: none') + two, installed);
    const executive = run(before);
    const three = nodelist(node(1, 'one'), node(2, 'two'), node(3, 'three'));
    reload(executive, before, loaded(file('transport: other', 'crypto_cipher: none') + three, installed));
    assert.equal(Recorder.last.members.length, 3);
  });
});
