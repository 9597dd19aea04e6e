import assert from 'node:assert/strict';
import { CsError, value, type DatabaseValue, type Limit, type Peer } from '@coterie/contract';
import type { RefusalRegistry } from '@coterie/observe';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { Backlog } from '../../dist/engines/backlog.js';
import { ClusterState } from '../../dist/engines/cluster-state.js';
import { Participation } from '../../dist/engines/participation.js';
import type { RunningEngine } from '../../dist/engines/running-engine.js';
import { Admission } from '../../dist/routing/admission.js';
import { FakeConnection } from './fake-connection.js';

const ROOT = 0;
const UNKNOWN = -1;
const DAEMON = 1000;
const USER = 2001;
const GROUP = 3001;

function peer(uid: number, gid = GROUP): Peer {
  return { pid: 5, uid, gid };
}

describe('The admission of local programs', () => {
  let state: ClusterState;
  let participation: Participation;
  let database: Map<string, DatabaseValue>;
  let log: RecordedLog;
  /** The limits that were reached, each with the number of refusals that it has caused. */
  let limits: [string, number][];
  let admission: Admission;

  beforeEach(() => {
    state = new ClusterState(1, undefined, assert.ifError);
    state.open = true;
    participation = new Participation();
    database = new Map();
    log = new RecordedLog();
    limits = [];
    const report = ({ name }: Limit, count = 1): void => void limits.push([name, count]);
    const refusals = { of: () => ({ report }) } as unknown as RefusalRegistry;
    admission = new Admission({ state, database, uid: DAEMON, clock: new ManualTime(), refusals, log });
  });

  function connect(
    from: Peer,
    diagnostic = false,
    identity = { name: 'counter', service: 1023 },
  ): ReturnType<Admission['admit']> {
    const engine = { identity, participation } as RunningEngine;
    return admission.admit(Object.assign(new FakeConnection(from), { diagnostic }), engine);
  }

  function rightsOf(from: Peer): 'none' | 'read' | 'change' {
    if (connect(from)?.error === CsError.ACCESS) return 'none';
    return admission.mayChange(from) ? 'change' : 'read';
  }

  /** Connects until a limit is reached, and returns the number of connections that were admitted. */
  function fill(from: Peer, diagnostic = false): number {
    for (let admitted = 0; admitted < 2000; admitted++) {
      const refusal = connect(from, diagnostic);
      if (refusal === undefined) continue;
      assert.deepEqual(refusal, { error: CsError.NO_RESOURCES, reason: 'too many connections' });
      return admitted;
    }
    assert.fail('no limit was reached');
  }

  it("gives all rights to root, root's group, the daemon's user and a user whom the socket has admitted", () => {
    for (const from of [peer(ROOT), peer(USER, 0), peer(DAEMON), peer(UNKNOWN, UNKNOWN)])
      assert.equal(rightsOf(from), 'change', JSON.stringify(from));
    for (const from of [peer(1, 1), peer(USER), peer(USER, DAEMON), peer(USER, UNKNOWN)])
      assert.equal(rightsOf(from), 'none', JSON.stringify(from));
  });

  for (const [list, rights] of [
    ['uidgid', 'change'],
    ['uidgid.config', 'change'],
    ['readers', 'read'],
  ] as const) {
    it(`lets exactly the users and groups in ${list} ${rights}`, () => {
      database.set(`${list}.uid.${USER}`, value.u8(1));
      database.set(`${list}.gid.${GROUP}`, value.u8(1));
      assert.equal(rightsOf(peer(USER, 7)), rights);
      assert.equal(rightsOf(peer(7, GROUP)), rights);
      assert.equal(rightsOf(peer(GROUP, USER)), 'none', 'a user is not a group');
      assert.equal(rightsOf(peer(200, 300)), 'none', 'the listed numbers begin with these');
      assert.equal(rightsOf(peer(20_010, 30_010)), 'none', 'these begin with the listed numbers');
    });
  }

  it("lets a reader connect only to those of the applications' engines that are listed for it", () => {
    const to = (name: string, from: Peer) => connect(from, false, { name, service: 1024 });
    for (const key of [
      `uid.${USER}`,
      'uid.7',
      `engines.shop.uid.${USER}`,
      'engines.news.gid.8',
      'engines.shop.uid.9',
    ])
      database.set(`readers.${key}`, value.u8(1));
    assert.equal(to('shop', peer(USER)), undefined);
    assert.equal(to('news', peer(7, 8)), undefined);
    assert.deepEqual(to('web', peer(USER)), {
      error: CsError.ACCESS,
      reason: 'it has read-only access, and its readers section in corosync.conf lacks "engines: web"',
    });
    for (const name of ['sho', 'shop-2', 'news']) assert.equal(to(name, peer(USER))?.error, CsError.ACCESS);
    assert.equal(to('shop', peer(7))?.error, CsError.ACCESS, 'it is listed for another reader');
    assert.equal(to('shop', peer(9))?.error, CsError.ACCESS, 'this user is no reader');
    database.set(`uidgid.uid.${USER}`, value.u8(1));
    for (const uid of [USER, DAEMON, ROOT]) assert.equal(to('web', peer(uid)), undefined);
  });

  it('grants nothing for an entry whose value is not the number 1', () => {
    for (const held of [value.u8(0), value.u8(2), value.string('1')]) {
      database.set(`uidgid.uid.${USER}`, held);
      assert.equal(rightsOf(peer(USER)), 'none');
    }
  });

  it("counts only root, the daemon's user and a user whom the socket has admitted as administrators", () => {
    database.set(`uidgid.uid.${USER}`, value.u8(1));
    for (const uid of [ROOT, DAEMON, UNKNOWN]) assert.equal(admission.isAdministrator(peer(uid)), true);
    for (const uid of [1, USER]) assert.equal(admission.isAdministrator(peer(uid, 0)), false);
  });

  it('tells a stranger nothing about the state of the node, and logs the refusal once', () => {
    state.open = false;
    const reason = 'it is not allowed to connect (uidgid, readers)';
    for (let i = 0; i < 2; i++) assert.deepEqual(connect(peer(USER)), { error: CsError.ACCESS, reason });
    assert.deepEqual(
      log.lines.map(({ message }) => message),
      [`a program of user ${USER} was refused: ${reason}`],
    );
    assert.deepEqual(admission.refused, { access: 2, limit: 0, early: 0, held: 0, service: 0, request: 0 });
  });

  it('asks a program to try again, and says why, until the node and the engine can serve it', () => {
    const waits = (reason: string): void =>
      assert.deepEqual(connect(peer(ROOT)), { error: CsError.TRY_AGAIN, reason });
    state.open = false;
    participation.suspended = 'it has failed';
    participation.excluded = 'its state conflicts';
    participation.backlog = new Backlog(() => undefined);
    waits('not synchronised yet, or leaving');
    state.stall = { cause: 'token', nodes: [], milliseconds: 1, reason: 'the token is late' };
    waits('the ring is stalled: the token is late');
    state.open = true;
    waits('counter is suspended: it has failed');
    participation.suspended = undefined;
    waits('counter is suspended: its state conflicts');
    participation.excluded = undefined;
    waits('counter still gets its state from the other members');
    participation.backlog = undefined;
    assert.deepEqual(admission.refused, { access: 0, limit: 0, early: 3, held: 2, service: 0, request: 0 });
    assert.equal(fill(peer(ROOT)), 1024, 'the refused connections take no place');
  });

  it('admits 64 connections of each user, and another for each one that has ended', () => {
    const [one, other] = [peer(USER, 0), peer(1, 0)];
    assert.deepEqual([fill(one), fill(other)], [64, 64]);
    assert.deepEqual(limits[0], ['user_connections', 1]);
    admission.release(one);
    assert.deepEqual([fill(other), fill(one)], [0, 1]);
    for (let i = 0; i < 64; i++) admission.release(one);
    assert.equal(fill(one), 64);
  });

  for (const [who, uid] of [
    ['root', ROOT],
    ['users who cannot be identified', UNKNOWN],
  ] as const) {
    it(`limits ${who} only by the total of 1,024 connections, and warns when that is reached`, () => {
      assert.equal(fill(peer(uid)), 1024);
      assert.deepEqual(limits, [
        ['connections', 0],
        ['connections', 1],
      ]);
      assert.equal(fill(peer(DAEMON)), 0);
      admission.release(peer(uid));
      assert.equal(fill(peer(DAEMON)), 1);
    });
  }

  it('reserves 32 connections beyond each limit for the diagnostic tools of an administrator', () => {
    assert.equal(fill(peer(USER, 0), true), 64);
    assert.deepEqual([fill(peer(DAEMON)), fill(peer(DAEMON), true)], [64, 32]);
    fill(peer(ROOT));
    assert.deepEqual([fill(peer(1, 0), true), fill(peer(ROOT), true)], [0, 32]);
  });
});
