/* The guards for a member's folder and name, through the function that builds its node. No node is started. */
import assert from 'node:assert/strict';
import os from 'node:os';
import timers from 'node:timers/promises';
import type { Executive } from '@coterie/core';
import type { JoinOptions } from '@coterie/member';
import { defineEngine, table } from '@coterie/sdk/define';
import { hostNames } from '@coterie/sdk/transport';
import { pretending } from '@coterie/test-support/pretend';
import { configurationOf } from '../dist/configuration.js';
import { MemberNode } from '../dist/node.js';

const [HERE, OTHER] = ['10.0.0.1', '10.0.0.9'];
const spec = { name: 'shop', tables: { rows: table() }, commands: {} };
const listener = {
  open: () => assert.fail('the node has started'),
  defer: () => undefined,
  close: () => Promise.resolve(),
};

describe('The node of a member', () => {
  const pretend = pretending();
  let dns: Record<string, string[]>;
  let pauses: (() => void)[];

  beforeEach(() => {
    dns = { 'a.test': ['10.0.0.2'], 'b.test': ['10.0.0.3'], 'own.test': [HERE] };
    pauses = [];
    pretend(os, { networkInterfaces: () => ({ eth0: [{ address: HERE, family: 'IPv4' }] }) });
    pretend(hostNames, {
      lookUp: (name: string) => ({ addresses: Promise.resolve(dns[name] ?? []), began: performance.now() }),
    });
    pretend(timers, { setTimeout: () => new Promise<void>((resolve) => pauses.push(resolve)) });
  });

  function build(more: object, id: number, overrides: object = {}): Promise<MemberNode> {
    const options = {
      cluster: 'shop',
      key: 'uT4mZ81qkXw0hLc93bRe',
      thread: 'program',
      ...more,
    } as JoinOptions;
    const configuration = configurationOf(options, { name: 'laptop', addresses: [HERE] }, process.cwd());
    return MemberNode.build({ ...configuration, ...overrides }, `${id}`, listener, () => undefined);
  }

  describe('that uses discover', () => {
    const discovering = (more: object): Promise<MemberNode> =>
      build({ discover: { name: 'own.test', size: 1 }, ...more }, 1, {
        nodes: [{ nodeid: 1, ring0_addr: HERE }],
      });

    it('is refused with a durable engine, and is not advised to pass a path', () =>
      assert.rejects(discovering({ engines: [defineEngine(spec)] }), {
        code: 'COTERIE_E_MEMBER_OPTIONS',
        message: /"discover" cannot store the data of shop/,
      }));

    it('is built with "folder: false", or with an engine in memory', async () => {
      assert.equal((await discovering({ engines: [defineEngine(spec)], folder: false })).nodeId, 1);
      assert.equal((await discovering({ engines: [defineEngine({ ...spec, durable: false })] })).nodeId, 1);
    });
  });

  for (const id of [1, 2, 3])
    describe(`whose name is number ${id} of three`, () => {
      const names = ['a.test', 'b.test'].toSpliced(id - 1, 0, 'own.test');
      const members = Object.fromEntries(names.map((name, at) => [at + 1, name]));
      const listed = (): Promise<MemberNode> => build({ members, node: id }, id);

      /** Lets one lookup of a running node find each of these lists, and returns how the node was told to end. */
      async function endsAfter(lists: string[][], isClosing = false): Promise<string[]> {
        const node = await listed();
        const ends: string[] = [];
        pretend(Reflect.get(node, 'executive') as Executive, {
          leave: (reason: string) => void ends.push(`leaves: ${reason}`),
          fail: ({ message }: Error) => void ends.push(`fails: ${message}`),
        });
        if (isClosing) node.leave('it is closed');
        for (const addresses of lists) {
          dns['own.test'] = addresses;
          for (const end of pauses.splice(0)) end();
          await timers.setImmediate();
        }
        return ends;
      }

      it("is not built while that name is shared, but is built if only another member's is", async () => {
        dns['a.test']!.push(OTHER);
        assert.equal((await listed()).nodeId, id);
        dns['own.test'] = [HERE, OTHER];
        await assert.rejects(listed(), /own\.test .* stands for this host and for others/);
      });

      it('keeps running while a later replica shares the name', async () =>
        assert.deepEqual(await endsAfter([[HERE, OTHER], [HERE]]), []));

      it('leaves once the name has passed to that replica, unless it is leaving already', async () => {
        const lists = [[HERE, OTHER], [OTHER]];
        assert.match((await endsAfter(lists)).join(), /^leaves: own\.test now stands only for 10\.0\.0\.9/);
        dns['own.test'] = [HERE];
        assert.deepEqual(await endsAfter(lists, true), ['leaves: it is closed']);
      });

      it('stops if that name has moved to another host without being shared, unless it returns in time', async () => {
        const elsewhere = (lookups: number): string[][] => Array.from({ length: lookups }, () => [OTHER]);
        assert.match(
          (await endsAfter(elsewhere(5))).join(),
          /^fails: own\.test now stands only for 10\.0\.0\.9/,
        );
        dns['own.test'] = [HERE];
        assert.deepEqual(await endsAfter([...elsewhere(4), [HERE], [OTHER]]), []);
      });

      it('stops at once if the other replica may have started meanwhile', async () =>
        assert.match((await endsAfter([[], [HERE, OTHER]])).join(), /^fails: own\.test /));
    });
});
