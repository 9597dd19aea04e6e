import assert from 'node:assert/strict';
import { value, type DatabaseValue } from '@coterie/sdk';
import { until } from '@coterie/test-support';
import { Access } from '../../dist/dashboard/access.js';
import { Machine, RUN_DIR, socketFrom } from './machine.js';

const USER = 2001;
const GROUP = 3001;

describe('Access to the dashboard', () => {
  let machine: Machine;
  let keys: Map<string, DatabaseValue>;

  beforeEach(() => {
    machine = new Machine();
    machine.accounts.set(USER, `ann:x:${USER}:${GROUP}:Ann:/home/ann:/bin/sh\n`);
    keys = new Map();
  });
  afterEach(() => machine.restore());

  function open(): Access {
    return new Access(
      () => RUN_DIR,
      (_, prefixes) =>
        Promise.resolve(new Map([...keys].filter(([key]) => prefixes.some((each) => key.startsWith(each))))),
    );
  }

  async function admits(uid: number): Promise<boolean> {
    const refusal = await open().refusal(machine.connect(uid));
    if (refusal !== undefined) assert.match(refusal, new RegExp(`^User ${uid} may not connect`));
    return refusal === undefined;
  }

  it('is complete for root and for the user who started it, also through sudo and without a daemon', async () => {
    machine.socket = undefined;
    for (const uid of [0, 1000, 1001]) {
      assert.equal(await admits(uid), true);
      assert.equal(await open().isOwn(machine.connect(uid)), true);
    }
    for (const uid of [1, 100, 10_010]) assert.equal(await open().isOwn(machine.connect(uid)), false);
  });

  it("excludes the engines' data for other machines, and everything for an unidentified local user", async () => {
    const [remote, unknown] = [socketFrom('198.51.100.7', '192.0.2.1'), socketFrom('127.0.0.1', '127.0.0.1')];
    const access = open();
    assert.equal(await access.refusal(remote), undefined);
    assert.match((await access.refusal(unknown))!, /cannot determine which user/);
    assert.deepEqual([await access.isOwn(remote), await access.isOwn(unknown)], [false, false]);
  });

  it('depends on the user who opened the connection, for as long as it lasts', async () => {
    const [access, socket] = [open(), machine.connect(1000)];
    await access.refusal(socket);
    machine.tables.tcp = () => [];
    assert.deepEqual([await access.refusal(socket), await access.isOwn(socket)], [undefined, true]);
  });

  it("is granted to the daemon's user and to root's group", async () => {
    machine.accounts.set(7, 'operator:x:7:0::/:/bin/sh\n');
    machine.accounts.set(8, 'guest:x:8:600:a:1:0:/:/bin/sh\n');
    machine.accounts.set(9, 'guest:x:9::a:b:1:0:\n');
    assert.deepEqual(
      [await admits(500), await admits(7), await admits(8), await admits(9)],
      [true, true, false, false],
    );
  });

  for (const list of ['uidgid', 'uidgid.config', 'readers']) {
    it(`is granted to exactly the users and groups in ${list}`, async () => {
      for (const [name, held, admitted] of [
        [`uid.${USER}`, 1, true],
        [`gid.${GROUP}`, 1, true],
        [`uid.${USER}`, 0, false],
        [`uid.${USER}0`, 1, false],
        [`uid.${GROUP}`, 1, false],
        [`gid.${USER}`, 1, false],
      ] as const) {
        keys = new Map([[`${list}.${name}`, value.u8(held)]]);
        assert.equal(await admits(USER), admitted, `${name} is ${held}`);
      }
    });
  }

  it('is granted to a user without an account only by number', async () => {
    for (const name of ['gid.undefined', 'gid.NaN']) keys.set(`readers.${name}`, value.u8(1));
    machine.accounts.set(8, 'damaged\n');
    assert.deepEqual([await admits(7), await admits(8)], [false, false]);
    keys.set('readers.uid.7', value.u8(1));
    assert.equal(await admits(7), true);
  });

  it("follows the group of the daemon's socket if the daemon cannot identify its clients", async () => {
    keys.set(`readers.uid.${USER}`, value.u8(1));
    machine.socket = { uid: 500, gid: 600, mode: 0o660 };
    assert.equal(await admits(USER), false);
    keys.clear();
    machine.socket.gid = GROUP;
    assert.equal(await admits(USER), true);
  });

  it('is refused while the daemon cannot be asked', async () => {
    machine.socket = undefined;
    assert.match((await open().refusal(machine.connect(USER)))!, /^The daemon is not responding/);
  });

  it('is decided once for simultaneous requests of a user, and ends soon after it is revoked', async () => {
    let questions = 0;
    keys.set(`readers.uid.${USER}`, value.u8(1));
    const access = new Access(
      () => RUN_DIR,
      () => {
        questions++;
        return Promise.resolve(keys);
      },
    );
    const socket = machine.connect(USER);
    assert.deepEqual(await Promise.all([access.refusal(socket), access.refusal(socket)]), [
      undefined,
      undefined,
    ]);
    assert.equal(questions, 1);
    keys.clear();
    await until(async () => (await access.refusal(socket)) !== undefined, 'the refusal');
  });
});
