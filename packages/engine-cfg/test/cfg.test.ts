import assert from 'node:assert/strict';
import { CsError, type ConfigurationFile } from '@coterie/sdk';
import { CfgEvent, CfgRequest, CfgResponse, Shutdown } from '../dist/client-wire.js';
import { parseAddress } from '../dist/link-wire.js';
import { FakeNode } from './ports.js';

const words = (...values: number[]): Buffer => {
  const bytes = Buffer.alloc(4 * values.length);
  values.forEach((value, i) => bytes.writeUInt32LE(value, 4 * i));
  return bytes;
};
const text = (bytes: Buffer, at: number): string => bytes.toString('utf8', at, bytes.indexOf(0, at));
/** A kill message. */
const kill = (node: number, reason: string): Buffer => {
  const body = Buffer.alloc(272);
  body.writeUInt32LE(node, 0);
  body.writeUInt16LE(reason.length, 8);
  body.write(reason, 16);
  return body;
};
/** A program's request to kill a node, as libcfg writes it: 288 bytes with the header of 16. */
const killRequest = (node: number, reason: string): Buffer => {
  const body = Buffer.alloc(272);
  body.writeUInt32LE(node, 0);
  body.writeUInt16LE(reason.length + 1, 8);
  body.write(reason, 10);
  return body;
};

describe('cfg', () => {
  it('returns the id of this node', () => {
    const { id, error, bytes } = new FakeNode().ask(CfgRequest.localNode);
    assert.deepEqual([id, error, bytes.length], [CfgResponse.localNode, CsError.OK, 32]);
    assert.equal(bytes.readUInt32LE(24), 1);
  });

  it('returns addresses in the format of sockets', () => {
    const node = new FakeNode();
    const own = node.ask(CfgRequest.addresses, words(0, 0));
    assert.deepEqual([own.id, own.error, own.bytes.length], [CfgResponse.addresses, CsError.OK, 48]);
    assert.deepEqual([own.bytes.readUInt32LE(24), own.bytes.readUInt32LE(28)], [2, 1]);
    assert.equal(own.bytes.toString('hex', 32), '0a000001000000000000000000000000');
    const other = node.ask(CfgRequest.addresses, words(2, 0));
    assert.equal(other.bytes.readUInt32LE(24), 10);
    assert.equal(other.bytes.toString('hex', 32), 'fd000000000000000000000000010002');
    for (const id of [3, 9]) {
      const { error, bytes } = node.ask(CfgRequest.addresses, words(id, 0));
      assert.deepEqual([error, bytes.toString('hex', 24)], [CsError.NOT_EXIST, '00'.repeat(8)], 'all fields');
    }
  });

  it('recognises addresses', () => {
    const hex = (address: string) => {
      const parsed = parseAddress(address);
      return parsed && Buffer.from(parsed.bytes).toString('hex');
    };
    assert.equal(hex('::1'), '00000000000000000000000000000001');
    assert.equal(hex('fe80::'), 'fe800000000000000000000000000000');
    assert.equal(hex('1:2:3:4:5:6:7:8'), '00010002000300040005000600070008');
    for (const none of ['', '10.0.0', '10.0.0.256', 'node-1', '::g', '1]/x'])
      assert.equal(hex(none), undefined);
  });

  it('returns the state of the only ring', () => {
    const { error, bytes } = new FakeNode().ask(CfgRequest.ringStatus);
    assert.deepEqual([error, bytes.length, bytes.readUInt32LE(24)], [CsError.OK, 10272, 1]);
    assert.deepEqual([text(bytes, 32), text(bytes, 2080)], ['0 10.0.0.1', 'OK']);
  });

  it('returns whether a node is reachable, and over which link', () => {
    const node = new FakeNode();
    const status = (id: number) => node.ask(CfgRequest.nodeStatus, words(id, 0, 1, 0));
    const { error, bytes } = status(2);
    assert.deepEqual([error, bytes.length], [CsError.OK, 4200]);
    assert.deepEqual([bytes.readInt32LE(24), bytes.readUInt32LE(28), bytes[32]], [1, 2, 1]);
    assert.deepEqual(
      [bytes[40], bytes[41], bytes.readUInt32LE(44), text(bytes, 48), text(bytes, 304)],
      [1, 1, 1410, 'fd00::1:2', ''],
    );
    const absent = status(3);
    assert.deepEqual(
      [absent.error, absent.bytes[32], absent.bytes[40], absent.bytes[41]],
      [CsError.OK, 0, 1, 0],
    );
    const unknown = status(9);
    assert.deepEqual([unknown.error, unknown.bytes.length, unknown.bytes[40]], [CsError.OK, 4200, 0]);
    assert.equal(node.ask(CfgRequest.nodeStatus, words(1, 0, 2, 0)).error, CsError.NOT_SUPPORTED);
  });

  it('tells a member to stop, and stops if it is told to', () => {
    const node = new FakeNode();
    assert.equal(node.ask(CfgRequest.kill, killRequest(2, 'fence')).error, CsError.OK);
    assert.equal(node.ask(CfgRequest.kill, killRequest(3, 'absent')).error, CsError.NOT_EXIST);
    assert.deepEqual(node.sent, [{ fn: 1, bytes: kill(2, 'fence') }]);
    node.room = false;
    assert.equal(node.ask(CfgRequest.kill, killRequest(2, 'fence')).error, CsError.TRY_AGAIN);
    node.deliver(1, kill(2, 'fence'), 1);
    assert.deepEqual(node.shutdowns, []);
    node.deliver(1, kill(1, 'fence'), 2);
    assert.deepEqual(node.shutdowns, ['told to by node 2: fence']);
  });

  it('shuts down when its own message about that is delivered, and logs the shutdowns of others', () => {
    const node = new FakeNode();
    assert.equal(node.ask(CfgRequest.tryShutdown, words(Shutdown.immediate, 0)).error, CsError.OK);
    assert.deepEqual(node.sent, [{ fn: 2, bytes: Buffer.alloc(0) }]);
    assert.deepEqual(node.shutdowns, []);
    node.deliver(2, new Uint8Array(0), 2);
    assert.deepEqual(node.shutdowns, []);
    node.deliver(2, new Uint8Array(0), 1);
    assert.deepEqual(node.shutdowns, ['asked to by a program']);
  });

  it('repeats the message about its shutdown until there is room for it', () => {
    const node = new FakeNode();
    node.room = false;
    node.ask(CfgRequest.tryShutdown, words(Shutdown.immediate, 0));
    node.expire();
    assert.deepEqual(node.sent, []);
    node.room = true;
    node.expire();
    assert.equal(node.sent.length, 1);
  });

  it('changes keys with the messages of corosync', async () => {
    const steps: string[] = [];
    const keyChange = {
      pending: false,
      use: () => void steps.push('use'),
      finish: () => void steps.push('finish'),
    };
    const reload = () => {
      keyChange.pending = true;
      return Promise.resolve({ changed: [], warnings: [], errors: [] });
    };
    const node = new FakeNode({ keyChange, file: { reload, check: reload, reopenLogs: () => undefined } });
    node.reload.synchronised([1, 2]);
    node.deliver(3, words(2, 0, 0, 0), 2);
    await new Promise(setImmediate);
    const phase = (number: number) => ({ fn: 4, bytes: words(number, 0) });
    assert.deepEqual(node.sent, [phase(1)]);
    for (const from of [1, 2]) node.deliver(4, words(1, 0xffff), from);
    node.expire();
    assert.deepEqual([steps, node.sent], [['use'], [phase(1), phase(2)]]);
    for (const from of [1, 2]) node.deliver(4, words(2, 0xffff), from);
    node.expire();
    assert.deepEqual(steps, ['use', 'finish']);
  });

  it('lets the reload of corosync-cfgtool wait for a change of keys, but for no more than 30 s', () => {
    for (const [waitMs, outcome] of [
      [29_900, { checks: 1, errors: [] }],
      [30_000, { checks: 0, errors: [CsError.TRY_AGAIN] }],
    ] as const) {
      const node = new FakeNode({ file: {} as ConfigurationFile });
      const keys = { underway: true, proceed: () => undefined };
      let checks = 0;
      node.reload.keys = keys;
      node.reload.messages = { check: () => checks++, verdict: () => undefined };
      node.reload.synchronised([1, 2]);
      node.request(node.client(), CfgRequest.reload);
      for (let now = 0; now < 30_000; now += 100) {
        keys.underway = now < waitMs;
        node.timers.at(-1)!.expire();
      }
      assert.deepEqual({ checks, errors: node.frames.map(({ error }) => error) }, outcome);
    }
  });

  it('refuses requests that it does not support or cannot carry out', () => {
    const node = new FakeNode();
    for (const id of [CfgRequest.reload, CfgRequest.reopenLogs, CfgRequest.ringReenable]) {
      assert.equal(node.ask(id).error, CsError.NOT_SUPPORTED);
    }
    assert.equal(node.ask(CfgRequest.replyToShutdown, words(1, 0)).error, CsError.ACCESS);
  });
});

describe('a shutdown with questions to programs', () => {
  const begin = (how: number, programs: number) => {
    const node = new FakeNode();
    const trackers = Array.from({ length: programs }, () => node.client());
    for (const client of trackers) node.ask(CfgRequest.track, words(0, 0), client);
    const asker = node.client();
    node.frames.length = 0;
    node.request(asker, CfgRequest.tryShutdown, words(how, 0));
    const answer = () => node.frames.find(({ client }) => client === asker)?.error;
    const reply = (i: number, yes: boolean) =>
      node.ask(CfgRequest.replyToShutdown, words(yes ? 1 : 0, 0), trackers[i]).error;
    return { node, trackers, asker, answer, reply, goes: () => node.sent.length === 1 };
  };

  it('happens if no program objects', () => {
    const { node, trackers, answer, reply, goes } = begin(Shutdown.request, 2);
    assert.deepEqual(
      node.frames.map(({ id, client, bytes }) => [id, trackers.indexOf(client), bytes.length, bytes[24]]),
      [
        [CfgEvent.shutdown, 0, 32, 0],
        [CfgEvent.shutdown, 1, 32, 0],
      ],
    );
    assert.equal(reply(0, true), CsError.OK);
    assert.deepEqual([answer(), goes()], [undefined, false]);
    node.request(trackers[1]!, CfgRequest.replyToShutdown, words(1, 0));
    assert.deepEqual([answer(), goes()], [CsError.OK, true]);
    const alone = begin(Shutdown.request, 0);
    assert.deepEqual([alone.answer(), alone.goes()], [CsError.OK, true]);
  });

  it('does not happen if a program objects or does not answer in time', () => {
    const minded = begin(Shutdown.request, 1);
    minded.node.request(minded.trackers[0]!, CfgRequest.replyToShutdown, words(0, 0));
    assert.deepEqual([minded.answer(), minded.goes()], [CsError.BUSY, false]);
    const late = begin(Shutdown.request, 2);
    late.reply(0, true);
    assert.ok(late.node.timers.some(({ after }) => after === 5000));
    late.node.expire();
    assert.deepEqual([late.answer(), late.goes()], [CsError.BUSY, false]);
  });

  it('happens with `regardless` once all programs have answered', () => {
    const { node, trackers, answer, goes } = begin(Shutdown.regardless, 1);
    assert.deepEqual([answer(), goes()], [undefined, false]);
    node.request(trackers[0]!, CfgRequest.replyToShutdown, words(0, 0));
    assert.deepEqual([answer(), goes()], [CsError.OK, true]);
  });

  it('treats a disconnected program as one that does not object, and ends with the one that has requested it', () => {
    const left = begin(Shutdown.request, 2);
    left.node.disconnect(left.trackers[0]!);
    left.node.request(left.trackers[1]!, CfgRequest.endTracking);
    assert.deepEqual([left.answer(), left.goes()], [CsError.OK, true]);
    const minded = begin(Shutdown.request, 2);
    minded.reply(0, false);
    minded.node.disconnect(minded.trackers[0]!);
    minded.node.request(minded.trackers[1]!, CfgRequest.replyToShutdown, words(1, 0));
    assert.deepEqual([minded.answer(), minded.goes()], [CsError.OK, true]);
    const over = begin(Shutdown.request, 1);
    over.node.disconnect(over.asker);
    assert.equal(over.reply(0, true), CsError.ACCESS);
    assert.deepEqual([over.answer(), over.goes()], [undefined, false]);
  });

  it('is the only one at a time, and includes new programs but not the asker', () => {
    const { node, asker, reply, answer } = begin(Shutdown.request, 1);
    assert.equal(node.ask(CfgRequest.tryShutdown, words(0, 0)).error, CsError.EXIST);
    node.request(asker, CfgRequest.track, words(0, 0));
    const newcomer = node.client();
    node.request(newcomer, CfgRequest.track, words(0, 0));
    assert.ok(node.frames.some(({ id, client }) => id === CfgEvent.shutdown && client === newcomer));
    assert.ok(!node.frames.some(({ id, client }) => id === CfgEvent.shutdown && client === asker));
    reply(0, true);
    node.request(newcomer, CfgRequest.replyToShutdown, words(0, 0));
    assert.ok(
      node.frames.some(({ error, client }) => client === asker && error === CsError.BUSY),
      `${answer()}`,
    );
  });
});
