import assert from 'node:assert/strict';
import {
  joining,
  type MemberProgram,
  MemberProject,
  onPorts,
  RINGS,
} from '@coterie/test-support/members/member-program';
import { freePorts } from '../../dist/free-ports.js';

describe('replicas that share an address', function () {
  this.timeout(120_000);
  let app: MemberProject;
  let members: object;
  beforeEach(async () => {
    app = new MemberProject();
    members = onPorts(await freePorts(3));
  });
  afterEach(() => app.remove());

  const start = (node: number, options: object = {}): MemberProgram =>
    app.start(joining({ members, node, runDir: `run${node}`, ...options }) + RINGS);
  const statusOf = async (node: number): Promise<string> =>
    (await app.coterie('status', '--run-dir', `run${node}`)).said;

  it('report a wrong key in the log and in the status, but not for a replica that is merely stopped', async () => {
    const [first, second] = [start(1), start(2)];
    await first.says(/^ring 1 2$/m);
    const before = await statusOf(1);
    assert.match(before, /node 3/i);
    assert.doesNotMatch(before + first.said, /decrypt/i);

    const third = start(3, { key: 'Zr7pW2nVx95LqsK0dEya' });
    for (const each of [first, second]) await each.says(/Decryption failed for packets from node 3/);
    await third.says(/Decryption failed for packets from node [12]/);
    assert.match(await statusOf(1), /The key of node 3 differs from that of this node/);
    assert.match(await statusOf(3), /The key of this node differs from that of at least one of nodes 1, 2/);
    assert.doesNotMatch(first.said, /packets from node 2/);
  });
});
