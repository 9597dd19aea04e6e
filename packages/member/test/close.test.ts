import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import type { MessagePort } from 'node:worker_threads';
import type { EngineDescription } from '@coterie/sdk/define';
import { Member } from '../dist/member.js';

describe('A member that is closed', () => {
  let member: Member;
  let leaves: number;
  let node: { runsNode: boolean };

  beforeEach(() => {
    leaves = 0;
    let hasLeft!: (reason?: never) => void;
    const left = new Promise<undefined>((resolve) => (hasLeft = resolve));
    node = Object.assign({ left, leave: () => (leaves++, hasLeft()) }, { runsNode: false });
    member = new Member(node as never);
  });

  it('leaves at once if it has no work to end', async () => {
    member.beforeClose(() => undefined);
    member.beforeClose(assert.fail)();
    const closed = member.close();
    assert.equal(leaves, 1);
    await closed;
  });

  it('stops its own node at once, because that node waits for the work, and resolves when both have ended', async () => {
    node.runsNode = true;
    let end!: () => void;
    let isClosed = false;
    member.beforeClose(() => new Promise((resolve) => (end = resolve)));
    const closed = member.close().then(() => (isClosed = true));
    await turn();
    assert.deepEqual([leaves, isClosed], [1, false]);
    end();
    await closed;
  });

  it('asks once for the end of each work, and leaves a shared node only after all have ended, however often it is closed', async () => {
    const ends: (() => void)[] = [];
    for (let i = 0; i < 2; i++) member.beforeClose(() => new Promise((resolve) => ends.push(resolve)));
    const closed = [member.close(), member.close()];
    assert.equal(ends.length, 2);
    for (const end of ends) {
      await turn();
      assert.equal(leaves, 0);
      end();
    }
    await Promise.all(closed);
    assert.notEqual(leaves, 0);
  });
});

describe('The client of a member', () => {
  it('is shared until it is closed, and closing it again leaves its successor in place', async () => {
    const engine = { name: 'shop', service: 2000, commands: [], queries: [], events: [], arity: {} } as never;
    const node = { left: new Promise(() => undefined), connect: (port: MessagePort) => port.close() };
    const member = new Member(node as never);
    const first = member.use<EngineDescription>(engine);
    assert.equal(member.use(engine), first);
    await first.close();
    const second = member.use<EngineDescription>(engine);
    await first.close();
    assert.deepEqual([second === first, member.use(engine) === second], [false, true]);
    await second.close();
  });
});
