import assert from 'node:assert/strict';
import type { Host } from '../dist/configuration.js';
import {
  keyFile,
  load,
  loaded,
  messagesOf,
  nodelist,
  problemsOf,
  threeNodes,
  totem,
  totemWith,
} from './files.js';

const byName = nodelist(['ring0_addr: one', 'nodeid: 1'], ['ring0_addr: two', 'nodeid: 2']);
const knet = { transports: ['knet'] };

function hostWith(resolved: Record<string, string[]>, more: Partial<Host> = {}): { host: Host } {
  return { host: { hostname: 'two', addresses: [], resolved: new Map(Object.entries(resolved)), ...more } };
}

describe('host names in the nodelist', () => {
  it('get a warning if they lead to a loopback address, and the other nodes do not', () => {
    for (const one of [{ one: ['10.0.0.1'] }, {}]) {
      const messages = messagesOf(totem + byName, hostWith({ ...one, two: ['127.0.1.1', '10.0.0.2'] }));
      assert.match(
        messages,
        /:13: warning: .*"two" resolves to the loopback address 127\.0\.1\.1 .*LOOPBACK/,
      );
    }
    assert.deepEqual(problemsOf(totem + byName, hostWith({ one: ['::1'], two: ['fd00::2'] })), [
      '9 W LOOPBACK',
    ]);
    loaded(totem + byName, hostWith({ one: ['127.0.0.1'], two: ['127.0.1.1'] }));
    loaded(totem + byName, hostWith({ one: ['fd00::1'], two: ['127.0.1.1', 'fd00::2'] }));
  });

  it('get a warning if they lack the family that this node uses', () => {
    const host = hostWith({ one: ['10.0.0.1'], two: ['10.0.0.2', 'fd00::2'] });
    assert.match(
      messagesOf(totem + byName, host),
      /"one" has only the address 10\.0\.0\.1, but this node uses IPv6/,
    );
    loaded(totemWith('ip_version: ipv4-6') + byName, host);
  });

  it('are not called unknown while the resolver has not answered', () => {
    const host = hostWith({ two: ['10.0.0.2'] }, { unanswered: new Set(['one']) });
    assert.match(messagesOf(totem + byName, host), /the resolver has not answered for "one" yet/);
  });

  it('decide the family of the multicast group', () => {
    const text = totemWith('ip_version: ipv6-4').replace('udpu', 'udp') + byName;
    const group = (resolved: Record<string, string[]>) =>
      load(text, hostWith(resolved)).configuration!.transportSettings.interface.mcastaddr;
    assert.match(group({ two: ['fd00::2'] }) ?? '', /^ff15::/);
    assert.match(group({ two: ['10.0.0.2'] }) ?? '', /^239\.192\./);
    assert.equal(group({}), undefined);
  });
});

describe('the node of a host whose name is not in the nodelist', () => {
  const text =
    totem.replace('udpu', 'knet') +
    nodelist(
      ...[1, 2].map((id) => [
        `ring0_addr: 10.0.0.${id}`,
        `ring1_addr: 10.0.1.${id}`,
        `nodeid: ${id}`,
        `name: n${id}`,
      ]),
    );

  it('is found by the address of any link', () => {
    assert.equal(loaded(text, { ...knet, ...hostWith({}, { addresses: ['10.0.1.2'] }) }).local.nodeId, 2);
  });

  it('stays the same in a reload while its addresses are gone', () => {
    assert.equal(loaded(text, { ...knet, ...hostWith({}), running: 2 }).local.nodeId, 2);
    assert.deepEqual(problemsOf(text, { ...knet, ...hostWith({}), running: 3 }), ['7 E LOCAL_NODE']);
  });
});

describe("files for corosync's main branch", () => {
  const withCipher = (cipher: string): string =>
    `totem {\nversion: 2\ncrypto_cipher: ${cipher}\ncrypto_hash: sha256\n}\n${threeNodes}`;

  it("may have libknet's other names for the ciphers", () => {
    for (const bits of [128, 192, 256]) {
      const { transportSettings } = loaded(withCipher(`aes-${bits}-cbc`), { ...knet, key: keyFile() });
      assert.equal(transportSettings.encryption?.cipher, `aes${bits}`);
    }
  });

  it('are refused with a cipher in CTR mode', () => {
    const messages = messagesOf(withCipher('aes-256-ctr'), { ...knet, key: keyFile() });
    assert.match(messages, /:3: error: .*"aes-256-ctr"; it must be one of .*aes-256-cbc/);
  });

  it('may have an empty section nozzle', () => {
    loaded(`${withCipher('aes256')}nozzle {\n}\n`, { ...knet, key: keyFile() });
  });
});
