import assert from 'node:assert/strict';
import { value, type DatabaseValue } from '@coterie/sdk';
import { findings } from '../dist/status/findings.js';
import { screen } from '../dist/status/screen.js';
import { snapshot } from '../dist/status/read-snapshot.js';
import type { Snapshot } from '../dist/status/snapshot.js';

interface Path {
  readonly code?: string;
  readonly reason?: string;
  readonly mtu?: number;
  readonly latency?: number;
  /** In percent. */
  readonly loss?: number;
  readonly uncertain?: boolean;
}

/** A cluster over knet as node 1 sees it. A path without a reason is up. */
interface World {
  readonly nodes?: number;
  readonly links?: number;
  readonly absent?: readonly number[];
  readonly totem?: Readonly<Record<string, string>>;
  readonly path?: (link: number, node: number) => Path;
  /** The cipher that the transport uses in place of the configured one. */
  readonly cipher?: string;
  /** Why this node's end of a link is down, by link. */
  readonly closed?: Readonly<Record<number, string>>;
}

const sealed = { crypto_cipher: 'aes256', crypto_hash: 'sha256' };

function seen({
  nodes = 3,
  links = 2,
  absent = [],
  totem = sealed,
  path = () => ({}),
  closed = {},
  cipher,
}: World): Snapshot {
  const keys = new Map<string, DatabaseValue>([
    ['nodelist.local_node_pos', value.u32(0)],
    ['totem.cluster_name', value.string('example')],
    ['totem.transport', value.string('knet')],
  ]);
  for (const [key, text] of Object.entries(totem)) keys.set(`totem.${key}`, value.string(text));
  if (cipher !== undefined) keys.set('runtime.config.transport.cipher', value.string(cipher));
  const ids = Array.from({ length: nodes }, (_, i) => i + 1);
  for (const id of ids) {
    keys.set(`nodelist.node.${id - 1}.nodeid`, value.u32(id));
    keys.set(`nodelist.node.${id - 1}.name`, value.string(`node-${id}`));
    keys.set(`nodelist.node.${id - 1}.ring0_addr`, value.string(`192.0.2.${id}`));
  }
  for (let link = 0; link < links; link++) {
    const state = (prefix: string, address: string, reason: string | undefined): void => {
      keys.set(`${prefix}.address`, value.string(address));
      keys.set(`${prefix}.up`, value.u8(reason === undefined ? 1 : 0));
      if (reason !== undefined) keys.set(`${prefix}.reason`, value.string(reason));
    };
    state(`runtime.links.${link}`, `198.51.100.${link}`, closed[link]);
    for (const id of ids.slice(1)) {
      const prefix = `runtime.links.${link}.peers.${id}`;
      const { reason = closed[link], code, mtu = 1409, latency = 0.2, loss, uncertain } = path(link, id);
      state(prefix, `203.0.113.${id}`, reason);
      if (code !== undefined) keys.set(`${prefix}.code`, value.string(code));
      keys.set(`${prefix}.latency_us`, value.u32(1000 * latency));
      keys.set(`${prefix}.mtu`, value.u32(mtu));
      if (loss !== undefined) keys.set(`${prefix}.loss_percent`, value.u8(loss));
      if (uncertain) keys.set(`${prefix}.mtu_uncertain`, value.u8(1));
    }
  }
  const members = ids.filter((id) => !absent.includes(id));
  const votes = { quorate: true, expected: nodes, total: members.length, needed: 2, flags: [] };
  return snapshot(keys, { ring: '1.2c', members, quorate: true, votes });
}

const wrong = (world: World): string[] => findings(seen(world)).map(({ what }) => what);

const only =
  (link: number, nodes: readonly number[], path: Path) =>
  (on: number, node: number): Path =>
    on === link && nodes.includes(node) ? path : {};

describe('The findings of status about links', () => {
  it('report packet loss, and not the MTU that it has lowered', () => {
    assert.deepEqual(wrong({ path: only(1, [3], { loss: 60, mtu: 473, uncertain: true }) }), [
      'Link 1 loses packets: of the recent pings, 60 % to node 3.',
    ]);
    assert.deepEqual(wrong({ path: only(1, [3], { mtu: 473, uncertain: true }) }), []);
  });

  it('begin with the own link of an isolated node, and name no other node', () => {
    const stall = { cause: 'gather', nodes: [2], reason: 'it waits for node 2', overdue: true };
    const now = seen({ links: 1, absent: [2, 3], closed: { 0: 'no carrier' } });
    for (const quorate of [false, true]) {
      const found = findings({ ...now, quorate, stall, broken: [{ from: 2, to: 1 }] });
      assert.equal(found[0]?.what, 'The link at 198.51.100.0 is down: no carrier.');
      assert.doesNotMatch(JSON.stringify(found), /nodes?[- ]\d/i);
    }
  });

  it('name a starved node, and a lengthened timeout', () => {
    const now = { ...seen({ nodes: 3 }), starved: [{ node: 3, percent: 63 }], lengthenedToken: 3200 };
    assert.match(
      findings(now)
        .map(({ what }) => what)
        .join(),
      /^Node 3 is starved of CPU time.* 63 %.*token timeout to 3200 ms/,
    );
  });

  it('report lost pings unless a link does, and a slow ring', () => {
    const degraded = { lossy: [{ node: 3, percent: 19 }], slowPercent: 80 };
    const whats = (world: World): string[] =>
      findings({ ...seen(world), ...degraded }).map(({ what }) => what);
    assert.deepEqual(whats({}), [
      'The network loses packets: of the recent pings, 19 % to node 3.',
      'The ring is slow: it has delayed messages for 80 % of the last 20 s.',
    ]);
    assert.doesNotMatch(whats({ path: only(1, [3], { loss: 20 }) }).join(), /The network/);
  });

  it('recommend the quarantine for a flapping node only if it is off and can help', () => {
    const sick = [{ node: 2, state: 'flapping', evidence: 'it was evicted' }] as const;
    const recommends = (now: Snapshot): boolean => /quarantine/.test(findings({ ...now, sick })[0]!.hint);
    const three = seen({ nodes: 3 });
    assert.deepEqual([three, { ...three, quarantine: true as const }, seen({ nodes: 2 })].map(recommends), [
      true,
      false,
      false,
    ]);
  });

  describe('name a slow node', () => {
    /** Each text is like `1>3:200`: node 1 reports 200 ms to node 3. */
    const named = (nodes: number, ...reports: string[]): string[] => {
      const slow = reports.map((text) => {
        const [from = 0, to = 0, latency = 0] = text.split(/[>:]/).map(Number);
        return { from, to, latency };
      });
      return findings({ ...seen({ nodes }), slow }).map(({ what }) => what);
    };

    it('by the reports of the others, or by its own', () => {
      assert.deepEqual(named(3, '1>3:200', '2>3:210'), [
        'Node 3 is slow: its round trips to most members take 200 ms or more.',
      ]);
      assert.match(named(3, '1>2:60', '1>3:60').join(), /^Node 1 \(this node\) is slow[^,]*$/);
      const two = [1, 2, 3].flatMap((from) => [`${from}>4:90`, `${from}>5:300`]);
      assert.match(named(5, ...two).join(), /^Node 4 is slow.* 90 ms.*,Node 5 is slow.* 300 ms/);
    });

    it('only if it stands out', () => {
      assert.deepEqual(named(3, '1>3:200', '3>1:200'), [], 'one path');
      assert.deepEqual(named(2, '1>2:200', '2>1:200'), [], 'two nodes');
      assert.deepEqual(named(3, '1>2:90', '1>3:200', '2>3:200'), [], 'all far apart');
      assert.deepEqual(named(3, '1>2:45', '1>3:55', '2>3:55'), [], 'little contrast');
      assert.deepEqual(named(3, '1>3:40', '2>3:40'), [], 'below the threshold');
      assert.deepEqual(named(4, '1>3:80', '1>4:80', '2>3:80', '2>4:80'), [], 'two equal sites');
      assert.deepEqual(named(3, '1>4:200', '2>4:200'), [], 'no member');
    });
  });

  it('are empty if all links are up', () => {
    assert.deepEqual(wrong({}), []);
    assert.deepEqual(wrong({ nodes: 1, links: 1 }), []);
  });

  it('name a link that is down, its nodes and the reason', () => {
    const reason = 'no response for 12 s';
    assert.deepEqual(wrong({ path: only(1, [3], { reason }) }), [`Link 1 to node 3 is down: ${reason}.`]);
    const all = findings(seen({ path: only(1, [2, 3], { reason }) }));
    assert.equal(all[0]?.what, `Link 1 to nodes 2, 3 is down: ${reason}.`);
    assert.match(all[0].hint, /The other links still work.* this node's interface and cable/);
  });

  it('leave out the links to a node that is not in the ring', () => {
    const path = (_: number, node: number): Path => (node === 3 ? { reason: 'no response for 60 s' } : {});
    assert.deepEqual(wrong({ path, absent: [3] }), ['A node is not in the ring: node-3 (192.0.2.3).']);
  });

  it('name a link that is down on this node only once', () => {
    const found = findings(seen({ closed: { 1: 'its address is not here' } }));
    assert.deepEqual(
      found.map(({ severity, what }) => [severity, what]),
      [['warning', 'Link 1 at 198.51.100.1 is down: its address is not here.']],
    );
    const alone = findings(seen({ closed: { 0: 'gone', 1: 'gone' }, absent: [2, 3] }));
    assert.deepEqual(
      alone.map(({ severity }) => severity),
      ['error', 'error'],
    );
  });

  it('name a node without an address', () => {
    const path = only(1, [2], { reason: 'has no address for link 1', code: 'noAddress' });
    assert.deepEqual(wrong({ path }), ['Node 2 has no address for link 1.']);
  });

  it('go by the code of a reason, and not by its words', () => {
    const path = only(1, [2], { reason: 'its key differs', code: 'noAddress' });
    assert.deepEqual(wrong({ path }), ['Node 2 has no address for link 1.']);
  });

  it('name a path that carries smaller packets than others, or than any path should', () => {
    assert.deepEqual(wrong({ path: only(0, [3], { mtu: 1000 }) }), [
      'The path to node 3 over link 0 carries only 1,000 bytes.',
    ]);
    assert.deepEqual(wrong({ path: only(0, [2, 3], { mtu: 897 }) }), [
      'The paths to nodes 2, 3 over link 0 carry only 897 bytes.',
    ]);
    assert.deepEqual(wrong({ path: (link) => ({ mtu: link === 0 ? 8885 : 1409 }) }), []);
  });

  it('name nodes with another key, and point to the key first', () => {
    const reason = 'decryption failed: its key, cipher or hash differs';
    const other = (nodes: readonly number[]): World => ({
      path: (_, node) => (nodes.includes(node) ? { reason, code: 'keyMismatch' } : {}),
      absent: nodes,
    });
    const differ = "they cannot decrypt each other's packets.";
    assert.deepEqual(wrong(other([3])), [`The key of node 3 differs from that of this node: ${differ}`]);
    assert.deepEqual(wrong(other([2, 3])), [
      `The key of this node differs from that of nodes 2, 3: ${differ}`,
    ]);
    const apart = { ...seen(other([2, 3])), quorate: false };
    assert.equal(findings(apart)[0]?.hint, 'Give all nodes the same key first.');
  });
});

describe('Another transport than knet', () => {
  const totem = { ...sealed, transport: 'tls' };

  it('gets the same findings for its paths', () => {
    for (const [absent, path] of [
      [[3], { reason: 'the handshake fails', code: 'keyMismatch' }],
      [[], { reason: 'no answer' }],
      [[], { loss: 20 }],
    ] as const) {
      const world: World = { links: 1, absent, path: (_, node) => (node === 3 ? path : {}) };
      assert.equal(wrong(world).length, 1);
      assert.deepEqual(wrong({ ...world, totem }), wrong(world));
    }
  });

  it('is on the screen with its own cipher', () => {
    assert.match(screen(seen({ totem, cipher: 'TLS 1.3' }))[2] ?? '', /over tls, TLS 1\.3$/);
    assert.deepEqual(wrong({ totem: { transport: 'tls' }, cipher: 'TLS 1.3' }), []);
  });
});

describe('Packets without encryption', () => {
  it('are a finding unless the configuration asks for them', () => {
    assert.match(wrong({ totem: {} }).join(), /^Packets between the nodes are not encrypted/);
    assert.deepEqual(wrong({ totem: { crypto_cipher: 'none' } }), []);
    assert.deepEqual(wrong({ totem: { secauth: 'on' } }), []);
  });

  it('are on the screen in any case', () => {
    const encryption = (totem: World['totem'] & {}) => seen({ totem }).encryption;
    assert.equal(encryption(sealed), 'aes256/sha256');
    assert.equal(encryption({ secauth: 'on', crypto_hash: 'sha512' }), 'aes256/sha512');
    assert.equal(encryption({ crypto_cipher: 'none' }), 'none');
    assert.match(screen(seen({ totem: { crypto_cipher: 'none' } }))[2] ?? '', /over knet, not encrypted$/);
  });
});

describe('The screen of status with links', () => {
  it('has the latency of each path, and the MTU of each link', () => {
    const path = (link: number, node: number): Path => {
      if (link === 1 && node === 3) return { reason: 'cut' };
      return { latency: node === 2 ? 0.214 : 31.74, mtu: link === 0 ? 8885 : 1409 };
    };
    const lines = screen(seen({ path }));
    const from = lines.findIndex((line) => /ms via/.test(line));
    assert.deepEqual(lines.slice(from, from + 5), [
      '                                ms via     0    1',
      '                                MTU     8885 1409',
      '  1  node-1  192.0.2.1  member  1 vote',
      '  2  node-2  192.0.2.2  member  1 vote  0.21 0.21',
      '  3  node-3  192.0.2.3  member  1 vote  31.7 down',
    ]);
  });

  it('fits a terminal of 24 lines and 80 columns with 16 nodes and 8 links', () => {
    const lines = screen(seen({ nodes: 16, links: 8, path: () => ({ mtu: 65_409 }) }));
    assert.ok(lines.length < 24, `${lines.length} lines`);
    const table = lines.filter((line) => /^ /.test(line));
    assert.equal(table.length, 18);
    assert.ok(Math.max(...table.map(({ length }) => length)) <= 80, table.join('\n'));
  });

  it('has no control characters from other nodes', () => {
    const now = seen({ path: only(0, [2], { reason: 'odd \u001b[2J' }) });
    const nodes = now.nodes.map((node) => ({ ...node, name: '\u001b[31m' }));
    assert.doesNotMatch(screen({ ...now, nodes, cluster: 'a\nb' }).join(''), /[\u0000-\u001f]/);
  });
});
