import assert from 'node:assert/strict';
import { value } from '@coterie/sdk';
import { findings } from '../dist/status/findings.js';
import { liveScreen } from '../dist/status/live-screen.js';
import { snapshot } from '../dist/status/read-snapshot.js';
import { screen } from '../dist/status/screen.js';
import type { RingStatus, Snapshot } from '../dist/status/snapshot.js';

type Keys = Readonly<Record<string, string | number>>;

/** Returns what node 1 sees of listed nodes with these votes. */
function seen(weights: readonly number[], keys: Keys = {}, ring: Partial<RingStatus> = {}): Snapshot {
  const { members = weights.map((_, i) => i + 1) } = ring;
  const sum = (all: readonly number[]): number => all.reduce((a, b) => a + b, 0);
  const [expected, total] = [sum(weights), sum(members.map((id) => weights[id - 1] ?? 0))];
  const listed = weights.flatMap((votes, i) => [
    [`nodelist.node.${i}.nodeid`, i + 1] as const,
    [`nodelist.node.${i}.quorum_votes`, votes] as const,
  ]);
  const all = [
    ...listed,
    ...Object.entries({ 'nodelist.local_node_pos': 0, 'totem.secauth': 'on', ...keys }),
  ];
  const votes = { quorate: true, expected, total, needed: Math.floor(expected / 2) + 1, flags: [] };
  return snapshot(
    new Map(all.map(([key, held]) => [key, typeof held === 'string' ? value.string(held) : value.u32(held)])),
    { ring: '1.4', quorate: true, ...ring, members, votes: { ...votes, ...ring.votes } },
  );
}

/** Returns the keys that node 1 has for a node with these versions of plugins. */
function plugins(node: number, versions: Readonly<Record<string, string>>): Keys {
  const keysOf = (name: string, version: string) =>
    node === 1
      ? Object.entries({
          version,
          order: 1,
          package: name === 'history' ? '@coterie/engine-history' : name,
        }).map(([field, held]) => [`runtime.plugins.${name}.${field}`, held])
      : [[`runtime.peers.${node}.plugins.${name}.version`, version]];
  return Object.fromEntries(
    Object.entries({ history: '0.2.0', ...versions }).flatMap(([name, version]) => keysOf(name, version)),
  );
}

describe('The versions of plugins in status', () => {
  const shops = (...versions: (string | undefined)[]): Keys =>
    Object.assign({}, ...versions.map((shop, i) => (shop === undefined ? {} : plugins(i + 1, { shop }))));
  const head = (keys: Keys): string[] => {
    const lines = screen(seen([1, 1, 1], keys));
    return lines.slice(0, lines.indexOf('')).filter((line) => !line.startsWith(' '));
  };

  it('are a notice below "All is well." if they differ', () => {
    const keys = shops('1.0.0', '2.0.0', '1.0.0');
    const notice =
      'The nodes run different versions of the plugin shop: 1.0.0 on nodes 1, 3; 2.0.0 on node 2.';
    assert.deepEqual(head(keys), ['All is well.', notice]);
    assert.equal(liveScreen(seen([1, 1, 1], keys), 0)[1], notice);
  });

  it('cause no notice if they are equal, or if a program defines the engine itself', () => {
    assert.deepEqual(head(shops('1.0.0', '1.0.0', '1.0.0')), ['All is well.']);
    assert.deepEqual(head(shops('1.0.0', '', '1.0.0')), ['All is well.']);
    assert.deepEqual(head(shops('', '', undefined)), ['All is well.']);
  });

  it('name a node that does not report them, but not one that runs corosync', () => {
    const keys = shops('1.0.0', '2.0.0', undefined);
    assert.deepEqual(head(keys).slice(1), [
      'The nodes run different versions of the plugin shop: 1.0.0 on node 1; 2.0.0 on node 2.',
      'The version of shop on node 3 cannot be compared.',
    ]);
    assert.equal(head({ ...keys, 'runtime.ring.corosync': '3' }).length, 2);
  });

  it('do not repeat that the releases differ', () => {
    const keys = { ...plugins(1, {}), ...plugins(2, { history: '0.2.1' }) };
    const lines = head({ ...keys, 'runtime.ring.versions.1': '0.2.0', 'runtime.ring.versions.2': '0.2.1' });
    assert.deepEqual(lines, [
      'The nodes run different releases of Coterie: 0.2.0 on node 1; 0.2.1 on node 2.',
    ]);
  });

  it('are in the snapshot by node, without absent nodes and plugins that do not run', () => {
    const keys = {
      ...shops('1.0.0', undefined, undefined, '3.0.0'),
      ...plugins(2, {}),
      'runtime.plugins.off.version': '1.0.0',
    };
    assert.deepEqual(seen([1, 1, 1, 1], keys, { members: [1, 2, 3] }).pluginVersions, {
      history: { 1: '0.2.0', 2: '0.2.0', 3: 'unknown' },
      shop: { 1: '1.0.0', 3: 'unknown' },
    });
  });

  it('cannot control the terminal', () => {
    assert.ok(
      !head(shops('1.0.0', '\u001b[2J', '1.0.0'))
        .join()
        .includes('\u001b'),
    );
  });
});

describe('A node without a vote in status', () => {
  const reported = (...args: Parameters<typeof seen>): string[] =>
    findings(seen(...args)).flatMap(
      ({ what }) => /survives no node failure, because (.*)/.exec(what)?.[1] ?? [],
    );
  const votes = (given: object) => ({ votes: given as RingStatus['votes'] });

  it('is a problem if its vote would let the cluster survive a failure', () => {
    assert.deepEqual(reported([1, 1, 0]), ['node 3 has no vote.']);
    assert.deepEqual(reported([1, 0, 0]), ['nodes 2, 3 have no vote.']);
    assert.match(findings(seen([1, 1, 0]))[0]!.hint, /"coterie cluster join TOKEN"/);
  });

  it('is no problem if the cluster survives a failure already', () => {
    assert.deepEqual(reported([1, 1, 1, 0]), []);
    assert.deepEqual(reported([1, 1, 0], {}, votes({ needed: 1, flags: ['twoNode'] })), []);
  });

  it('is no problem if its vote would not help', () => {
    assert.deepEqual(reported([1, 0]), []);
    assert.deepEqual(reported([2, 1, 0]), []);
    assert.deepEqual(reported([1, 1, 1, 0], {}, { members: [1, 2, 4] }), []);
    assert.deepEqual(reported([1, 1, 0], {}, { members: [1, 2] }), []);
    assert.deepEqual(reported([1, 1, 0], {}, votes({ expected: 3, total: 3, withoutDevice: [2] })), []);
  });

  it('is no problem if it is a member', () => {
    assert.deepEqual(reported([1, 1], {}, { members: [1, 2, 9], ...votes({ nonVoters: [9] }) }), []);
    assert.deepEqual(reported([1, 1, 0], plugins(3, { member: '0.2.0' })), []);
    assert.deepEqual(reported([1, 1, 0], { 'runtime.services.member.service_id': 85 }), []);
  });
});
