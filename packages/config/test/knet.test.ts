import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { value } from '@coterie/contract';
import type { LoadInput } from '../dist/configuration.js';
import { keyFileOf } from '../dist/key.js';
import { transportContext } from '../dist/transport-context.js';
import { keyFile, loaded, messagesOf, nodelist, problemsOf } from './files.js';

const installed = { transports: ['knet', 'udp', 'udpu'] };
const withKey = { ...installed, key: keyFile() };

const LINK_DEFAULTS = {
  knet_link_priority: 1,
  knet_ping_interval: undefined,
  knet_ping_timeout: undefined,
  knet_ping_precision: 2048,
  knet_pong_count: 2,
  knet_transport: 'udp',
};

const twoLinks = nodelist(
  ['ring0_addr: 10.0.0.1', 'ring1_addr: fd00::1', 'nodeid: 1', 'name: one'],
  ['ring0_addr: 10.0.0.2', 'ring1_addr: fd00::2', 'ring1_port: 5500', 'nodeid: 2', 'name: two'],
  ['ring0_addr: 10.0.0.3', 'ring1_addr: fd00::3', 'nodeid: 3', 'name: three'],
);

function totem(...lines: string[]): string {
  return ['totem {', 'version: 2', 'cluster_name: wire', ...lines, '}\n'].join('\n');
}

describe('transport knet in corosync.conf', () => {
  it('is what a file without a transport means, with the defaults of corosync for each link', () => {
    const configuration = loaded(totem('crypto_cipher: none') + twoLinks, installed);
    assert.equal(configuration.transport, 'knet');
    const { declared, encryption } = configuration.transportSettings;
    assert.deepEqual(encryption, { cipher: 'none', hash: 'none' });
    assert.deepEqual(declared, {
      totem: {
        link_mode: 'passive',
        knet_mtu: 0,
        knet_pmtud_interval: 30,
        knet_compression_model: 'none',
        knet_compression_threshold: 100,
        knet_compression_level: 0,
      },
      links: [
        { link: 0, port: 5405, interface: LINK_DEFAULTS },
        { link: 1, port: 5406, interface: LINK_DEFAULTS },
      ],
      token: 3650,
    });
    assert.equal(configuration.key, undefined);
  });

  it('gives members and nodes their end of each link', () => {
    const configuration = loaded(totem('crypto_cipher: none') + twoLinks, installed);
    const links = [
      { link: 0, address: '10.0.0.2', port: 0 },
      { link: 1, address: 'fd00::2', port: 5500 },
    ];
    assert.deepEqual(configuration.local.links, links);
    const { members } = transportContext(configuration);
    assert.deepEqual(members[1], { nodeId: 2, address: '10.0.0.2', port: 0, links });
    assert.deepEqual(configuration.keys.get('totem.interface.1.bindnetaddr'), value.string('fd00::2'));
    const interval = configuration.keys.get('runtime.config.totem.interface.1.knet_ping_interval');
    assert.deepEqual(interval, value.u32(912));
    assert.deepEqual(configuration.keys.get('runtime.config.totem.interface.1.mcastport'), value.u16(5406));
  });

  it('takes the settings of links, of which 0 means the default', () => {
    const text = totem(
      ...['crypto_cipher: none', 'link_mode: rr', 'knet_mtu: 1400', 'knet_pmtud_interval: 5'],
      ...['knet_compression_model: zlib', 'knet_compression_threshold: 500', 'knet_compression_level: 9'],
      ...[
        'interface {',
        'linknumber: 1',
        'knet_link_priority: 9',
        'mcastport: 6000',
        'knet_pong_count: 5',
        '}',
      ],
      ...['interface {', 'knet_link_priority: 0', 'mcastport: 0', 'knet_ping_interval: 300'],
      ...['knet_ping_timeout: 700', 'knet_transport: udp', '}'],
    );
    const { transportSettings, keys } = loaded(text + twoLinks, installed);
    assert.deepEqual(transportSettings.declared?.totem, {
      link_mode: 'rr',
      knet_mtu: 1400,
      knet_pmtud_interval: 5,
      knet_compression_model: 'zlib',
      knet_compression_threshold: 500,
      knet_compression_level: 9,
    });
    assert.deepEqual(transportSettings.declared.links, [
      {
        link: 0,
        port: 5405,
        interface: { ...LINK_DEFAULTS, knet_ping_interval: 300, knet_ping_timeout: 700 },
      },
      { link: 1, port: 6000, interface: { ...LINK_DEFAULTS, knet_link_priority: 9, knet_pong_count: 5 } },
    ]);
    const timers = [0, 1].flatMap((link) =>
      ['interval', 'timeout'].map(
        (name) => keys.get(`runtime.config.totem.interface.${link}.knet_ping_${name}`)?.value,
      ),
    );
    assert.deepEqual(timers, [300, 700, 365, 730]);
  });

  it('refuses links that corosync refuses', () => {
    const clear = totem('crypto_cipher: none');
    const first = ['ring0_addr: 10.0.0.1', 'nodeid: 1', 'name: one'];
    const check = (...nodes: string[][]) => problemsOf(clear + nodelist(...nodes), installed);
    assert.deepEqual(check(['ring0_addr: 10.0.0.2', 'name: two']), ['8 E NODEID']);
    assert.deepEqual(check(['ring0_addr: 10.0.0.2', 'name: two', 'nodeid: 65536']), ['10 E VALUE']);
    assert.deepEqual(
      check([...first, 'ring1_addr: 10.1.0.1'], ['ring0_addr: 10.0.0.2', 'nodeid: 2', 'name: two']),
      ['14 E LINKS'],
    );
    assert.deepEqual(
      check(
        [...first, 'ring1_addr: 10.1.0.1'],
        ['ring0_addr: 10.0.0.2', 'ring1_addr: fd00::2', 'nodeid: 2', 'name: two'],
      ),
      ['15 E ADDRESS'],
    );
    assert.match(
      messagesOf(clear + twoLinks.replace('name: one\n', ''), installed),
      /conf:8: error: node 1 has no "name", which is required if there are several links/,
    );
    const third = totem('crypto_cipher: none', 'interface {', 'linknumber: 2', 'knet_link_priority: 2', '}');
    assert.deepEqual(problemsOf(third + twoLinks, installed), ['5 E LINKS']);
    assert.deepEqual(problemsOf(third.replace('knet_link_priority: 2\n', '') + twoLinks, installed), [
      '5 W IGNORED',
    ]);
    const ninth = totem('crypto_cipher: none', 'interface {', 'linknumber: 8', '}');
    assert.deepEqual(problemsOf(ninth + twoLinks, installed), ['6 E VALUE']);
  });

  it('can do without link 0', () => {
    const text = totem('crypto_cipher: none') + nodelist(['ring3_addr: 10.0.0.2', 'nodeid: 2', 'name: two']);
    const { local, transportSettings } = loaded(text, installed);
    assert.equal(local.address, '10.0.0.2');
    assert.deepEqual(
      transportSettings.declared?.links.map(({ link, port }) => [link, port]),
      [[3, 5408]],
    );
  });

  it('names what only kronosnet has', () => {
    const text = totem(
      ...['crypto_cipher: none', 'knet_compression_model: zstd'],
      ...['interface {', 'knet_transport: sctp', '}'],
    );
    const nozzle = 'nozzle {\nname: noz\n}\n';
    assert.deepEqual(problemsOf(text + nozzle + twoLinks, installed), [
      '5 E UNSUPPORTED',
      '7 E UNSUPPORTED',
      '10 E UNSUPPORTED',
    ]);
    assert.match(messagesOf(text + twoLinks, installed), /knet_compression_model "zstd".*Write zlib or none/);
  });

  it('has frames that leave in one call, smaller where they are sealed', () => {
    const netmtu = (...lines: string[]) => loaded(totem(...lines) + twoLinks, withKey).totem.netmtu;
    assert.equal(netmtu('crypto_cipher: none'), 64_829);
    assert.equal(netmtu('secauth: on'), 61_885);
    assert.equal(netmtu('secauth: on', 'netmtu: 65536'), 65_536);
  });
});

describe('the key of a cluster', () => {
  const cryptoOf = (lines: string[], more: Partial<LoadInput> = withKey) => {
    const { key, transportSettings } = loaded(totem(...lines) + twoLinks, more);
    const { cipher, hash } = transportSettings.encryption!;
    return [cipher, hash, key?.copy()[0]];
  };

  it('is read where packets are encrypted or authenticated', () => {
    assert.deepEqual(cryptoOf(['secauth: on']), ['aes256', 'sha256', 7]);
    assert.deepEqual(cryptoOf(['secauth: on', 'crypto_cipher: aes128']), ['aes128', 'sha256', 7]);
    assert.deepEqual(cryptoOf(['crypto_cipher: aes192', 'crypto_hash: sha512']), ['aes192', 'sha512', 7]);
    assert.deepEqual(cryptoOf(['crypto_cipher: none', 'crypto_hash: md5']), ['none', 'md5', 7]);
    assert.deepEqual(cryptoOf(['crypto_cipher: none', 'crypto_hash: none']), ['none', 'none', undefined]);
    const bare = totem('crypto_cipher: aes256');
    assert.deepEqual(problemsOf(bare + twoLinks, withKey), ['4 E CRYPTO_HASH']);
  });

  it('is looked for where corosync does', () => {
    const fileOf = (...lines: string[]) => keyFileOf({ file: 'x', text: totem(...lines) + twoLinks });
    assert.equal(fileOf('secauth: on'), '/etc/corosync/authkey');
    assert.equal(fileOf('secauth: on', 'key: abc'), undefined);
    assert.equal(fileOf('secauth: on', 'key: abc', 'keyfile: /a/key'), '/a/key');
    assert.equal(fileOf('secauth: on', 'keyfile: key'), '/var/lib/corosync/key');
    assert.equal(fileOf('secauth: on', 'keyfile: key', '}', 'system {', 'state_dir: /s'), '/s/key');
    assert.equal(fileOf('secauth: on', 'transport: udpu'), undefined);
    assert.equal(fileOf('crypto_cipher: none'), undefined);
  });

  it('can stand in the file, and is shown nowhere', () => {
    const secret = 'Tr0ub4dor'.repeat(20);
    const configuration = loaded(totem('secauth: on', `key: ${secret}`) + twoLinks, installed);
    configuration.key!.copy().fill(0);
    assert.deepEqual(Buffer.from(configuration.key!.copy()).toString(), `${secret}\0`);
    assert.equal(configuration.keys.has('totem.key'), false);
    const { keys, section, key, ...others } = configuration;
    const everything = inspect([...keys, section('totem'), key, others], { depth: 20, showHidden: true });
    assert.ok(!everything.includes('Tr0ub4dor') && !JSON.stringify(key).includes('84'));
    const short = messagesOf(totem('secauth: on', 'key: Tr0ub4dor') + twoLinks, installed);
    assert.match(short, /:5: error: totem.key has 10 bytes; the key of a cluster has 128 to 4096/);
    for (const broken of [
      `key ${secret}`,
      `key: {${secret}`,
      `key: ${secret}{`,
      `key: }${secret}`,
      `key = ${secret}`,
    ]) {
      assert.ok(
        !messagesOf(totem('secauth: on', broken) + twoLinks, installed).includes('Tr0ub4dor'),
        broken,
      );
    }
    const open = problemsOf(totem('secauth: on', `key: ${secret}`) + twoLinks, {
      ...installed,
      readableByOthers: true,
    });
    assert.deepEqual(open, ['5 W KEY_EXPOSED']);
  });

  it('has to be there, long enough, and for nobody else', () => {
    const text = totem('secauth: on') + twoLinks;
    const absent = { file: '/k', fault: 'ENOENT: no such file or directory', readableByOthers: false };
    assert.match(
      messagesOf(text, { ...installed, key: absent }),
      /:4: error: the key of the cluster, \/k, cannot be read: ENOENT.*"coterie keygen" or "corosync-keygen"/,
    );
    assert.match(
      messagesOf(text, { ...installed, key: keyFile(7, 127) }),
      /authkey has 127 bytes; .*128 to 4096/,
    );
    assert.deepEqual(problemsOf(text, installed), ['4 E KEY']);
    const open = { ...installed, key: { ...keyFile(), readableByOthers: true } };
    assert.deepEqual(problemsOf(text, open), ['4 W KEY_EXPOSED']);
  });

  it('is gone from memory when the file has errors', () => {
    const key = keyFile();
    assert.deepEqual(problemsOf(`${totem('secauth: on', 'token: x')}${twoLinks}`, { ...installed, key }), [
      '5 E VALUE',
    ]);
    assert.deepEqual(key.bytes, new Uint8Array(256));
  });
});
