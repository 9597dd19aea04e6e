/* The loop in which a member waits for its name. Its nodes are built, but none of them is started. */
import assert from 'node:assert/strict';
import os from 'node:os';
import timers from 'node:timers/promises';
import type { Configuration } from '@coterie/config';
import { hostNames } from '@coterie/sdk/transport';
import { until } from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import { configurationOf } from '../dist/configuration.js';
import { NodeHost } from '../dist/node-host.js';
import { MemberNode } from '../dist/node.js';

const [HERE, OTHER] = ['10.0.0.1', '10.0.0.9'];
const [MEMBER, STAND_IN] = ['a node of 3', 'a node of 1'];
const OPTIONS = {
  cluster: 'shop',
  members: { 1: 'own.test', 2: '10.0.0.2', 3: '10.0.0.3' },
  key: 'uT4mZ81qkXw0hLc93bRe',
  thread: 'program',
  runDir: false,
} as const;

describe('A member whose name is listed', () => {
  const pretend = pretending();
  let addresses: string[];
  let pauses: (() => void)[];
  let nodes: MemberNode[];
  let host: NodeHost;

  beforeEach(() => {
    [pauses, nodes] = [[], []];
    const { setTimeout } = timers;
    const interfaces = { eth0: [HERE, '127.0.0.1'].map((address) => ({ address, family: 'IPv4' })) };
    pretend(os, { networkInterfaces: () => interfaces });
    pretend(hostNames, {
      lookUp: () => ({ addresses: Promise.resolve(addresses), began: performance.now() }),
    });
    // Only the pauses between lookups have options.
    pretend(timers, {
      setTimeout: (ms: number, _: unknown, options?: object) =>
        options === undefined ? setTimeout(ms) : new Promise<void>((resolve) => pauses.push(resolve)),
    });
    pretend(MemberNode.prototype, {
      async start(this: MemberNode) {
        nodes.push(this);
      },
    });
  });

  const started = (): string[] =>
    nodes.map((node) => `a node of ${(Reflect.get(node, 'configuration') as Configuration).nodes.length}`);

  async function joinWith(found: string[]): Promise<void> {
    addresses = found;
    const options = configurationOf(OPTIONS, { name: 'laptop', addresses: [HERE] }, process.cwd());
    host = new NodeHost(options, () => undefined, { joined: () => undefined, running: () => undefined });
    await Promise.race([until(() => nodes.length > 0, 'the first node'), host.left.then(assert.ifError)]);
  }

  async function lookUp(...lists: string[][]): Promise<void> {
    for (addresses of lists) {
      for (const end of pauses.splice(0)) end();
      await timers.setImmediate();
    }
  }

  async function close(): Promise<void> {
    host.leave('it is closed');
    assert.equal(await host.left, undefined);
  }

  it('starts its node at once if the name leads only to this host', async () => {
    await joinWith([HERE]);
    await close();
    assert.deepEqual(started(), [MEMBER]);
  });

  it('runs only a stand-in while the name is shared, and can be closed meanwhile', async () => {
    await joinWith([HERE, OTHER]);
    await lookUp([HERE, OTHER], [HERE], [HERE], [HERE, OTHER], [HERE], [HERE]);
    await close();
    assert.equal((await nodes[0]!.ended).reason, 'it is closed');
    assert.deepEqual(started(), [STAND_IN]);
  });

  it('replaces the stand-in with its node once the name is its own', async () => {
    await joinWith([HERE, OTHER]);
    await lookUp([HERE], [HERE], [HERE]);
    await Promise.race([until(() => nodes.length > 1, "the member's node"), host.left]);
    await close();
    assert.deepEqual(started(), [STAND_IN, MEMBER]);
  });

  it('ends if an operator stops the stand-in', async () => {
    await joinWith([HERE, OTHER]);
    nodes[0]!.leave('an operator has stopped it');
    await Promise.race([host.left, new Promise((resolve) => pretend(MemberNode, { build: resolve }))]);
    assert.equal(
      await Promise.race([host.left, timers.setImmediate('it has built another node')]),
      undefined,
    );
  });
});
