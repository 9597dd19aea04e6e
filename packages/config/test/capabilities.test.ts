import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { value } from '@coterie/contract';
import type { TransportCapabilities } from '@coterie/contract/manifest';
import { undeclared } from '../dist/compatibility.js';
import { coreSchemas, keyFileOf, planReload, totemSchemaFor } from '../dist/index.js';
import { retune } from '../dist/runtime-keys.js';
import { keyFile, load, loaded, messagesOf, nodelist, problemsOf } from './files.js';

/** A file for transport `acme`. The lines start at line 6. */
function file(lines: readonly string[], links = 1): string {
  const node = (id: number, name: string): string[] => [
    `nodeid: ${id}`,
    `name: ${name}`,
    ...Array.from({ length: links }, (_, link) => `ring${link}_addr: 10.0.${link}.${id}`),
  ];
  const totem = [
    'totem {',
    'version: 2',
    'transport: acme',
    'cluster_name: c',
    'crypto_cipher: none',
    ...lines,
  ];
  return `${totem.join('\n')}\n}\n${nodelist(node(1, 'one'), node(2, 'two'))}`;
}

function declaring(capabilities: TransportCapabilities) {
  return { transports: ['acme'], capabilities: new Map([['acme', capabilities]]) };
}

const link = (number: number, ...lines: string[]): string[] => [
  'interface {',
  `linknumber: ${number}`,
  ...lines,
  '}',
];

const keys: TransportCapabilities = {
  totem: {
    acme_mode: {
      enum: ['fast', 'safe', 'odd'],
      default: 'safe',
      'x-restart': true,
      'x-supported': ['fast', 'safe'],
    },
    acme_retries: { type: 'integer', maximum: 9, default: 3, 'x-icmap': 'uint8' },
  },
  interface: { acme_weight: { type: 'integer', default: 5, 'x-zero-is-default': true } },
};

describe('the capabilities of a transport', () => {
  it('are one link, no encryption and no multicast if it declares none', () => {
    const none = declaring({});
    assert.equal(loaded(file([]), none).transportSettings.declared, undefined);
    assert.match(messagesOf(file([], 2), none), /ring1_addr: transport acme has one link/);
    assert.deepEqual(problemsOf(file(['crypto_hash: sha1']), none), ['6 E CRYPTO_UNSUPPORTED']);
    assert.deepEqual(problemsOf(file(link(0, 'ttl: 2')), none), ['8 E VALUE']);
  });

  it('allow as many links as it declares', () => {
    const two = declaring({ links: 2 });
    const { transportSettings, local } = loaded(file(link(1, 'mcastport: 7000'), 2), two);
    assert.deepEqual(
      transportSettings.declared?.links.map(({ port }) => port),
      [5405, 7000],
    );
    assert.deepEqual(
      local.links?.map(({ address }) => address),
      ['10.0.0.2', '10.0.1.2'],
    );
    assert.match(messagesOf(file([], 3), two), /ring2_addr: transport acme has only links 0 to 1/);
  });

  it('bring the key and the algorithms with encryption', () => {
    const input = { ...declaring({ encryption: true, reconfigure: true }), key: keyFile() };
    const text = file(['crypto_hash: sha1']);
    assert.equal(keyFileOf({ file: 'x', text, ...input }), '/etc/corosync/authkey');
    const { key, transportSettings } = loaded(text, input);
    assert.deepEqual(key?.copy(), keyFile().bytes);
    assert.deepEqual(transportSettings.encryption, { cipher: 'none', hash: 'sha1' });
  });

  it('name the cipher in use, unless that is the configured one', () => {
    const cipher = (capabilities: TransportCapabilities, ...lines: string[]): unknown =>
      loaded(file(lines), { ...declaring(capabilities), key: keyFile() }).keys.get(
        'runtime.config.transport.cipher',
      )?.value;
    const encrypts = { encryption: true, reconfigure: true };
    const sealed = 'crypto_hash: sha1';
    assert.equal(cipher({ ...encrypts, cipher: 'TLS 1.3' }, sealed), 'TLS 1.3');
    assert.equal(cipher(encrypts, sealed), 'unknown cipher');
    assert.equal(cipher({ cipher: 'TLS 1.3' }), 'TLS 1.3');
    assert.equal(cipher({ ...encrypts, cipher: 'TLS 1.3' }), undefined);
    assert.equal(cipher({ ...encrypts, cipher: 'configured' }, sealed), undefined);
    assert.equal(cipher(undeclared.get('knet')!, sealed), undefined);
    assert.equal(cipher({}), undefined);
    const unsaid = file([]).replace('crypto_cipher: none', '');
    assert.match(problemsOf(unsaid, declaring({})).join(), /W PLAINTEXT/);
    assert.deepEqual(problemsOf(unsaid, declaring({ cipher: 'TLS 1.3' })), []);
  });

  it('tell the engines of a port for TCP', () => {
    const { keys: all } = loaded(file([]), declaring({ protocol: 'tcp' }));
    assert.deepEqual(all.get('runtime.config.transport.protocol'), value.string('tcp'));
  });

  it('have the group checked with multicast', () => {
    const input = declaring({ multicast: true, ipVersion: 'ipv4' });
    assert.equal(loaded(file(link(0, 'ttl: 2')), input).transportSettings.ipVersion, 'ipv4');
    assert.deepEqual(problemsOf(file(link(0, 'mcastaddr: 10.0.0.9')), input), ['8 E ADDRESS']);
  });

  it('limit netmtu and the node ids', () => {
    const input = declaring({ netmtu: { min: 500, max: 9000, default: 1400 } });
    const netmtu = (...lines: string[]) => load(file(lines), input).configuration?.totem.netmtu;
    assert.deepEqual([netmtu(), netmtu('netmtu: 300'), netmtu('netmtu: 20000')], [1400, 500, 9000]);
    assert.match(
      messagesOf(file([]), declaring({ maxNodeId: 1 })),
      /with transport acme, it can be at most 1/,
    );
  });

  it('give it its own keys, checked and with defaults', () => {
    const input = declaring({ ...keys, links: 2 });
    const lines = ['acme_retries: 0', ...link(0, 'acme_weight: 0'), ...link(1, 'acme_weight: 2')];
    const configuration = loaded(file(lines, 2), input);
    const { totem, links } = configuration.transportSettings.declared!;
    assert.deepEqual(totem, { acme_mode: 'safe', acme_retries: 0 });
    assert.deepEqual(
      links.map((each) => each.interface),
      [{ acme_weight: 5 }, { acme_weight: 2 }],
    );
    assert.deepEqual(configuration.keys.get('totem.acme_retries'), value.u8(0));
    assert.deepEqual(problemsOf(file(['acme_retries: 10']), input), ['6 E VALUE']);
    assert.deepEqual(problemsOf(file(['acme_mode: odd']), input), ['6 E UNSUPPORTED']);
    assert.deepEqual(problemsOf(file(['knet_mtu: 900']), input), ['6 W IGNORED']);
    assert.match(messagesOf(file(['acme_retrys: 1']), input), /Did you mean "acme_retries"/);
  });

  it('say which keys follow a reload', () => {
    const reloaded = (reconfigure: boolean) => {
      const input = declaring({ ...keys, reconfigure });
      const next = loaded(file(['acme_mode: fast', 'acme_retries: 7']), input);
      const { configuration, problems } = planReload(loaded(file([]), input), next, {
        get: () => undefined,
        keys: () => [],
      });
      return [
        configuration.transportSettings.declared?.totem,
        problems.map(({ message }) => message.split(' ')[0]),
      ];
    };
    assert.deepEqual(reloaded(true), [{ acme_mode: 'safe', acme_retries: 7 }, ['totem.acme_mode']]);
    assert.deepEqual(reloaded(false), [
      { acme_mode: 'safe', acme_retries: 3 },
      ['totem.acme_mode', 'totem.acme_retries'],
    ]);
  });

  it('tell it a token timeout that a client has set', () => {
    const database = { get: (key: string) => (key === 'totem.token' ? value.u32(800) : undefined) };
    const result = retune(loaded(file([]), declaring(keys)), database);
    assert.equal('configuration' in result && result.configuration.transportSettings.declared?.token, 800);
  });

  it('cannot claim a key of the daemon', () => {
    assert.throws(() => totemSchemaFor({ totem: { key: {} } }), /"key" is a key of the daemon/);
    assert.throws(
      () => totemSchemaFor({ interface: { mcastport: {} } }),
      /"mcastport" is a key of the daemon/,
    );
  });
});

describe('the transports of this project', () => {
  const declared = ['knet', 'udp'].flatMap((name) => {
    const text = readFileSync(new URL(`../../transport-${name}/package.json`, import.meta.url), 'utf8');
    const json = JSON.parse(text, (key, held: unknown) => (key === 'description' ? undefined : held)) as {
      coterie: { transports: Record<string, TransportCapabilities> };
    };
    return Object.entries(json.coterie.transports);
  });

  // So the tests that name a transport without its manifest hold for the manifest too.
  it('declare the capabilities that their names imply without a manifest', () => {
    assert.deepEqual(new Map(declared), undeclared);
  });

  it('share one validator of totem, which the build compiles', () => {
    for (const [, capabilities] of declared)
      assert.equal(JSON.stringify(totemSchemaFor(capabilities)), JSON.stringify(coreSchemas.get('totem')));
  });
});
