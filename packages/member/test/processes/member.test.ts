import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join as path } from 'node:path';
import { readHistory } from '@coterie/engine-history/internal';
import { CoterieError } from '@coterie/sdk';
import { CpgClient } from '@coterie/engine-cpg/client';
import { HistoryClient } from '@coterie/engine-history/client';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { join, type Member } from '@coterie/member';
import { until } from '@coterie/test-support';

const TIMEOUT_MS = 20_000;

/** Waits until a member sees a quorate ring of so many members, and returns the ring's sequence. */
async function quorate(member: Member, members: number): Promise<number> {
  await using quorum = await QuorumClient.connect(member);
  for await (const state of quorum.watch({ signal: AbortSignal.timeout(TIMEOUT_MS) }))
    if (state.quorate && state.members.length === members) return state.ring.sequence;
  return assert.fail('the member has ended');
}

describe('a program as a member', function () {
  this.timeout(60_000);

  it('joins others in one process, and its programs hear each other', async () => {
    const members = await join.local(3);
    try {
      await Promise.all(members.map((member) => quorate(member, 3)));
      const clients = await Promise.all(members.map((member) => CpgClient.connect(member)));
      const groups = await Promise.all(clients.map((client) => client.join('chat')));
      const heard = groups.map(() => [] as string[]);
      groups.forEach((group, i) => {
        void (async () => {
          for await (const event of group)
            if (event.type === 'deliver') heard[i]!.push(Buffer.from(event.data).toString());
        })();
      });
      for (const [i, group] of groups.entries()) await group.send(Buffer.from(`from ${i + 1}`));
      await until(() => heard.every(({ length }) => length === 3), 'all messages everywhere');
      assert.deepEqual(heard[1], heard[0]);
      assert.deepEqual(heard[2], heard[0]);
    } finally {
      await Promise.all(members.map((member) => member.close()));
    }
  });

  it('keeps a history, and shows it and its log to the others', async () => {
    const folder = mkdtempSync(path(tmpdir(), 'coterie-member-'));
    const members = await join.local(2, { history: folder });
    try {
      await Promise.all(members.map((member) => quorate(member, 2)));
      await using client = await HistoryClient.connect(members[0]);
      await until(async () => {
        const { lines } = await client.read(2, 'history');
        return lines.some((line) => /"kind":"ring".*"members":\[1,2\]/.test(line));
      }, 'the ring in the history of the other member');
      const { lines } = await client.read(2, 'log');
      assert.match(lines.join('\n'), /"text":"main: ring .*members 1 2/);
    } finally {
      await Promise.all(members.map((member) => member.close()));
    }
    // Its last line is there when the member has left.
    const history = readHistory(readFileSync(path(folder, '2/history/1.jsonl'), 'utf8'));
    assert.deepEqual([history?.node, history?.records.at(-1)?.kind], [2, 'end']);
    rmSync(folder, { recursive: true });
  });

  it('keeps its place in a thread of its own while the program is busy', async () => {
    // Longer than a busy machine holds up a thread, and much shorter than the program is busy.
    const settings = { totem: { token: 2000, token_coefficient: 0 } };
    const members = await join.local(3, { thread: 'worker', settings });
    try {
      await Promise.all(members.map((member) => quorate(member, 3)));
      const ring = await quorate(members[0]!, 3);
      // Nothing else runs in this thread meanwhile.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000);
      assert.equal(await quorate(members[0]!, 3), ring);
    } finally {
      await Promise.all(members.map((member) => member.close()));
    }
  });

  it('refuses wrong options with all their problems', async () => {
    const members = { 1: '127.0.0.1' };
    const refused = (options: object, message: RegExp) =>
      assert.rejects(
        join({ cluster: 'x', members, node: 1, thread: 'program', ...options }),
        (error: unknown) => error instanceof CoterieError && message.test(error.message),
      );
    await refused({ key: 'short' }, /the key has 5 characters/);
    await refused({ node: 7 }, /no node "?7"?/);
    await refused({ settings: { totem: { token: 'soon' } } }, /token/);
    await refused({ engines: ['@acme/nothing'] }, /@acme\/nothing is not installed/);
    await refused({ cluster: 'a\nb' }, /a character that settings cannot have/);
  });
});
