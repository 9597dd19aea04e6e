import assert from 'node:assert/strict';
import { value, type DatabaseValue } from '@coterie/sdk';
import stringWidth from 'string-width';
import { findings } from '../dist/status/findings.js';
import { liveScreen } from '../dist/status/live-screen.js';
import { screen } from '../dist/status/screen.js';
import { snapshot } from '../dist/status/read-snapshot.js';
import type { RingStatus, Snapshot } from '../dist/status/snapshot.js';

const keys = new Map<string, DatabaseValue>([
  ['nodelist.local_node_pos', value.u32(0)],
  ...[1, 2, 3].flatMap((nodeId, position): [string, DatabaseValue][] => [
    [`nodelist.node.${position}.nodeid`, value.u32(nodeId)],
    [`nodelist.node.${position}.ring0_addr`, value.string(`192.0.2.${nodeId}`)],
    [`nodelist.node.${position}.name`, value.string(`node-${nodeId}`)],
  ]),
  ['nodelist.node.2.quorum_votes', value.u32(2)],
  ['runtime.members.9.ip', value.string('r(0) ip(192.0.2.9) ')],
  ['runtime.plugins.cpg.kind', value.string('engine')],
  ['runtime.plugins.cpg.package', value.string('@coterie/engine-cpg')],
  ['runtime.plugins.cpg.version', value.string('0.1.0')],
  ['runtime.plugins.cpg.provides', value.string('cpg@1')],
  ['runtime.plugins.cpg.directory', value.string('/srv/cpg')],
  ['runtime.plugins.cpg.import_time_ms', value.u32(12)],
  ['runtime.plugins.cpg.problems', value.string('COTERIE_W_SDK_DUPLICATE')],
  ['stats.srp.gather_entered', value.u64(4n)],
  ['totem.cluster_name', value.string('example')],
  ['totem.crypto_cipher', value.string('none')],
  ['totem.transport', value.string('udpu')],
]);

function ring(members: number[], total: number, flags: string[] = []): RingStatus {
  const quorate = total >= 3;
  return {
    ring: '1.2c',
    members,
    quorate,
    votes: { quorate, expected: 4, total, needed: 3, flags },
  };
}

function seen(members: number[], total: number, flags?: string[]): Snapshot {
  return snapshot(keys, ring(members, total, flags));
}

describe('The snapshot of status', () => {
  it('joins the nodelist with the ring', () => {
    const { nodes, plugins, counters, cluster } = seen([1, 3], 3);
    assert.deepEqual(
      nodes.map(({ nodeId, member, votes }) => [nodeId, member, votes]),
      [
        [1, true, 1],
        [2, false, 1],
        [3, true, 2],
      ],
    );
    assert.deepEqual(plugins, [
      {
        name: 'cpg',
        kind: 'engine',
        packageName: '@coterie/engine-cpg',
        version: '0.1.0',
        provides: ['cpg@1'],
        requires: [],
        services: [],
        injects: [],
        section: '',
        speaks: '',
        directory: '/srv/cpg',
        importTime: 12,
        problems: ['COTERIE_W_SDK_DUPLICATE'],
      },
    ]);
    assert.equal(counters['gather_entered'], 4);
    assert.equal(cluster, 'example');
  });

  it('has the address of a member that is not in the nodelist', () => {
    const unlisted = seen([1, 2, 3, 9], 4).nodes.at(-1);
    assert.deepEqual(unlisted, {
      nodeId: 9,
      name: undefined,
      address: '192.0.2.9',
      member: true,
      votes: undefined,
      since: undefined,
    });
  });

  it('works without any key', () => {
    const { nodes, plugins } = snapshot(new Map(), {
      ring: '1.0',
      members: [1],
      quorate: true,
      votes: undefined,
    });
    assert.equal(nodes.length, 1);
    assert.deepEqual(plugins, []);
  });
});

describe('The findings of status', () => {
  it('are empty if all nodes are in the ring', () => {
    assert.deepEqual(findings(seen([1, 2, 3], 4)), []);
  });

  it('name a link that is down, and a member without a path', () => {
    const down = new Map([
      ...keys,
      ['runtime.links.0.address', value.string('192.0.2.1')],
      ['runtime.links.0.up', value.u8(0)],
      ['runtime.links.0.reason', value.string('port_down')],
      ...[2, 3].flatMap((peer): [string, DatabaseValue][] => [
        [`runtime.links.0.peers.${peer}.address`, value.string(`192.0.2.${peer}`)],
        [`runtime.links.0.peers.${peer}.up`, value.u8(0)],
        [`runtime.links.0.peers.${peer}.reason`, value.string('no answer')],
      ]),
    ] as [string, DatabaseValue][]);
    const found = findings(snapshot(down, ring([1, 2], 3))).map(({ what }) => what);
    assert.ok(found.includes('The link at 192.0.2.1 is down: port_down.'));
    // The link's own failure explains those of its paths.
    assert.ok(!found.some((what) => what.includes('no answer')));
  });

  it('warn of a ring without recent progress, and make it an error after a token timeout', () => {
    const stalled = (overdue: number) =>
      new Map([
        ...keys,
        ['runtime.ring.stall.cause', value.string('receive')],
        ['runtime.ring.stall.reason', value.string('it waits for node 2')],
        ['runtime.ring.stall.overdue', value.u8(overdue)],
      ]);
    const found = [0, 1].flatMap((overdue) => findings(snapshot(stalled(overdue), ring([1, 2, 3], 4))));
    assert.deepEqual(
      found.map(({ severity, what }) => `${severity} ${what}`),
      ['warning The ring is slow: it waits for node 2.', 'error The ring is stalled: it waits for node 2.'],
    );
  });

  it('suggest "coterie force" by the code of a wait, and not by its words', () => {
    const waiting = new Map([...keys, ['runtime.state.waiting', value.string('locks waits for node 3')]]);
    const forNodes = new Map([...waiting, ['runtime.state.code', value.string('absentNodes')]]);
    const found = [waiting, forNodes].flatMap((each) => findings(snapshot(each, ring([1, 2, 3], 4))));
    assert.deepEqual(
      found.map(({ hint }) => hint.includes('coterie force')),
      [false, true],
    );
  });

  it('name a suspended engine and the reason', () => {
    const aside = new Map([...keys, ['runtime.services.board.held', value.string('its start failed')]] as [
      string,
      DatabaseValue,
    ][]);
    const [finding] = findings(snapshot(aside, ring([1, 2, 3], 4)));
    assert.equal(finding?.what, 'The engine board is suspended on this node: its start failed.');
  });

  it('name each problem of replicated state once, with its own remedy', () => {
    const remedies = {
      conflict: /coterie force/,
      unreadable: /after you fix the cause/,
      foreign: /out of the state folder/,
    };
    for (const [kind, remedy] of Object.entries(remedies)) {
      const troubled = new Map(keys)
        .set('runtime.services.board.held', value.string('the cause'))
        .set(`runtime.state.problem.board.${kind}`, value.string('is suspended: the cause'))
        .set(`runtime.state.serves.board.${kind}`, value.string('no'))
        .set('runtime.state.waiting', value.string('board is suspended: the cause'));
      const found = findings(snapshot(troubled, ring([1, 2, 3], 4)));
      assert.deepEqual(
        found.map(({ severity, what }) => [severity, what]),
        [['error', 'The engine board is suspended: the cause.']],
      );
      assert.match(found[0]!.hint, remedy);
    }
  });

  it('take the severity of a problem and the other waits from their keys, whatever the texts are', () => {
    const found = (serves: string, others?: string): string[][] => {
      const troubled = new Map(keys)
        .set('runtime.state.problem.board.unwritable', value.string('cannot write'))
        .set('runtime.state.serves.board.unwritable', value.string(serves))
        .set('runtime.state.waiting', value.string(serves === 'yes' ? 'shop cannot write' : 'reworded'));
      if (others !== undefined) troubled.set('runtime.state.other_waits', value.string(others));
      return findings(snapshot(troubled, ring([1, 2, 3], 4))).map(({ severity, what }) => [severity, what]);
    };
    assert.deepEqual(found('no'), [['error', 'The engine board cannot write.']]);
    assert.deepEqual(found('yes', 'shop cannot write'), [
      ['warning', 'The engine board cannot write.'],
      ['warning', 'Not ready: shop cannot write.'],
    ]);
  });

  it('name a program that does not stay up, its end and its restart', () => {
    const program = (name: string, record: Record<string, DatabaseValue>) =>
      Object.entries(record).map(([key, one]) => [`resources.process.${name}.${key}`, one] as const);
    const [state, reason] = [value.string('failed'), value.string('it exited with code 127')];
    const failing = new Map([
      ...keys,
      ...program('web', { state: value.string('stopped'), reason, pause: value.u32(4000) }),
      ...program('mail', { state, reason }),
      ...program('idle', { state: value.string('stopped'), reason: value.string('stopped') }),
    ]);
    const found = findings(snapshot(failing, ring([1, 2, 3], 4)));
    assert.deepEqual(
      found.map(({ what, hint }) => `${what} ${hint.slice(0, 33)}`),
      [
        'The program web keeps failing: it exited with code 127. The daemon restarts it after 4 s.',
        'The program mail keeps failing: it exited with code 127. The daemon no longer restarts it.',
      ],
    );
  });

  it('name a program that keeps failing while it runs, and the process that supervises it', () => {
    const program = (id: string, supervisor: string, state: string, failures?: number) =>
      Object.entries({
        name: value.string(`program-${id}`),
        supervisor: value.string(supervisor),
        state: value.string(state),
        ...(state === 'running' ? { pid: value.u32(7) } : {}),
        ...(failures ? { failures: value.u32(failures), last_failure: value.string('it crashed') } : {}),
      }).map(([key, one]) => [`resources.process.${id}.${key}`, one] as const);
    const failing = new Map([
      ...keys,
      ...program('1', 'client', 'running', 1),
      ...program('2', 'client', 'running', 2),
      ...program('3', 'client', 'stopped', 1),
      ...program('4', 'client', 'failed'),
      ...program('web', 'coteried', 'running', 5),
    ]);
    assert.deepEqual(
      findings(snapshot(failing, ring([1, 2, 3], 4))).map(
        ({ what, hint }) => `${what} ${hint.split('.')[0]}`,
      ),
      [
        'The program program-2 keeps failing: it crashed (2 consecutive failures). Its supervisor, process 2, restarts it and receives its output',
        'The program program-3 keeps failing: it crashed. Its supervisor, process 3, restarts it and receives its output',
        'The program program-4 keeps failing: it has failed. Its supervisor, process 4, no longer restarts it',
        'The program program-web keeps failing: it crashed (5 consecutive failures). The daemon has restarted it',
      ],
    );
  });

  it('name an absent node of a quorate ring', () => {
    const [finding, ...more] = findings(seen([1, 3], 3));
    assert.equal(finding?.severity, 'warning');
    assert.match(finding.what, /A node is not in the ring: node-2 \(192\.0\.2\.2\)/);
    assert.deepEqual(more, []);
  });

  const broken: [unheard: Record<number, string>, members: number[], what: string][] = [
    [{ 2: '1' }, [1, 2, 3], 'Node 2 receives nothing from node 1: the messages are relayed by other nodes.'],
    [
      { 2: '3', 3: '2' },
      [1, 2, 3],
      'Nodes 2 and 3 cannot reach each other: their messages are relayed by other nodes.',
    ],
    [{ 1: '2' }, [1, 3], 'Nodes 1 and 2 cannot reach each other, so node 2 is not in the ring.'],
  ];
  for (const [unheard, members, what] of broken) {
    it(`name a broken connection: ${what}`, () => {
      const known = new Map(keys);
      for (const [id, others] of Object.entries(unheard))
        known.set(`runtime.ring.unheard.${id}`, value.string(others));
      const found = findings(snapshot(known, ring(members, 4)));
      assert.deepEqual(
        found.map((finding) => finding.what),
        [what],
      );
    });
  }

  it('begin with lost quorum, the votes and the nodes to start', () => {
    const [finding] = findings(seen([1], 1));
    assert.equal(finding?.severity, 'error');
    assert.match(finding.what, /Not quorate: 1 of 4 votes, 3 needed/);
    assert.match(finding.hint, /node-2 .*node-3/);
  });

  it('explain that wait_for_all needs all nodes', () => {
    const waiting = { ...seen([1, 3], 3, ['waitForAll']), quorate: false };
    assert.match(findings(waiting)[0]?.hint ?? '', /wait_for_all.* Start node-2/);
  });

  it('point to the configured votes if all nodes are there without quorum', () => {
    const odd = { ...seen([1, 2, 3], 4), quorate: false };
    assert.match(findings(odd)[0]?.hint ?? '', /expected_votes/);
  });

  it('point to the firewall if the node cannot form a ring', () => {
    const stuck = { ...seen([1, 2, 3], 4), counters: { continuous_gather: 3 } };
    assert.match(findings(stuck)[0]?.hint ?? '', /firewall/);
    // Each change of the ring begins with one round.
    assert.deepEqual(findings({ ...stuck, counters: { continuous_gather: 1 } }), []);
  });

  it('name a member that is not in the nodelist', () => {
    assert.match(findings(seen([1, 2, 3, 9], 4))[0]?.what ?? '', /Node 9 \(192\.0\.2\.9\)/);
  });
});

describe('The failures that status says a cluster survives', () => {
  const survives = (members: number[], total: number, needed: number, withoutDevice?: number[]) => {
    const votes = {
      quorate: total >= needed,
      expected: total,
      total,
      needed,
      flags: [],
      ...(withoutDevice && { withoutDevice }),
    };
    return snapshot(keys, { ring: '1.2c', members, quorate: votes.quorate, votes }).survives;
  };

  it('are those of the members with the most votes', () => {
    assert.equal(survives([1, 2, 3], 4, 3), 0);
    assert.equal(survives([1, 2, 3], 4, 2), 1);
    assert.equal(survives([1], 1, 3), undefined);
  });

  it('count a quorum device only if all members have its vote, and leave one member', () => {
    assert.equal(survives([1, 2], 3, 2, []), 1);
    assert.equal(survives([1, 2], 3, 2, [2]), 0);
    assert.equal(survives([1, 2], 9, 5, []), 1);
  });
});

describe('The screen of status', () => {
  it('begins with the problems', () => {
    const lines = screen(seen([1], 1));
    assert.match(lines[0] ?? '', /^Not quorate/);
    assert.match(lines.join('\n'), /2 {2}node-2 {2}192\.0\.2\.2 {2}absent {2}1 vote/);
  });

  it('fits a terminal of 24 lines for a small cluster', () => {
    const lines = screen(seen([1, 2, 3], 4));
    assert.equal(lines[0], 'All is well.');
    assert(lines.length < 24);
    assert.match(lines.join('\n'), /Ring 1\.2c of cluster example: 3 of 3 nodes, seen from node 1 over udpu/);
    assert.match(lines.join('\n'), /Quorum yes: 4 of 4 votes, 3 needed/);
  });
});

describe('The live screen of status', () => {
  const began = Date.parse('2026-12-23T14:00:00Z');
  const time = (seconds: number) => value.u64(BigInt(began + 1000 * seconds));
  const change = (number: number, at: number, words: Record<string, string>): [string, DatabaseValue][] => [
    [`runtime.ring.changes.${number}.at`, time(at)],
    ...Object.entries(words).map(([name, word]): [string, DatabaseValue] => [
      `runtime.ring.changes.${number}.${name}`,
      value.string(word),
    ]),
  ];
  const told = new Map([
    ...keys,
    ['runtime.ring.started', time(0)],
    ['runtime.ring.members.1', time(1)],
    ['runtime.ring.members.3', time(5000)],
    ...change(9, 5000, {
      ring: '1.28',
      members: '1 2 3',
      joined: '3',
      left: '',
      reason: 'merge during join',
      code: 'joinWithNews',
    }),
    ...change(10, 7000, {
      ...{ ring: '1.2c', members: '1 3', joined: '', left: '2' },
      reason: 'the token was lost in the operational state',
      code: 'tokenLost',
    }),
  ] as [string, DatabaseValue][]);
  const now = snapshot(told, ring([1, 3], 3));

  it('says how old everything is, and why the ring has changed, the last change first', () => {
    const lines = liveScreen(now, began + 7_265_000);
    const text = lines.join('\n');
    assert.match(text, /1 {2}node-1 {2}192\.0\.2\.1 {2}member for 2 h 1 min +1 vote/);
    assert.match(text, /2 {2}node-2 {2}192\.0\.2\.2 {2}absent for 4 min 25 s +1 vote/);
    assert.match(text, /Ring age 4 min 25 s, daemon uptime 2 h 1 min\n/);
    assert.match(lines.at(-2)!, /ring 1\.2c of 2 nodes; left: 2; the token was lost$/);
    assert.match(lines.at(-1)!, /ring 1\.28 of 3 nodes; joined: 3; another ring was detected$/);
  });

  it('does not blame another ring if another node was the first to miss a node', () => {
    const changes = [{ ...now.changes[0]!, code: 'joinWithNews' as const }];
    assert.match(liveScreen({ ...now, changes }, began).at(-1)!, /left: 2; a node asked for a new ring$/);
  });

  it('shows advice as a whole in 80 columns', () => {
    const lines = liveScreen(now, began, 80);
    const advice = lines.slice(0, lines.indexOf(''));
    assert.ok(advice.length > 2);
    assert.ok(advice.every((line) => stringWidth(line) <= 80));
    const whole = advice.map((line) => line.trim()).join(' ');
    assert.match(
      whole,
      /Check whether the daemon is running there\. If it is, its log names the nodes that it can reach\./,
    );
  });

  it('omits ages and changes that the database does not contain', () => {
    const lines = liveScreen(seen([1, 2, 3], 4), began);
    assert.match(lines.join('\n'), /member +1 vote/);
    assert.ok(!lines.some((line) => /old|Changes/.test(line)));
  });
});
