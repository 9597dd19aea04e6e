import assert from 'node:assert/strict';
import type { HistoryClient, HistoryPage } from '@coterie/engine-history/client';
import { CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { ClusterLog } from '../../dist/logs/cluster-log.js';
import type { LogEntry } from '../../dist/logs/entry.js';

/** The lines of node 1, 2 and so on, with the same clock unless it is `ahead`. */
class Daemon {
  readonly ahead = new Map<number, number>();
  readonly gone = new Set<number>();
  readonly began = new Date().getTime();

  constructor(readonly lines: string[][]) {}

  add(node: number, seconds: number, text: string, severity = 'info'): void {
    const at = this.began + seconds * 1000 + (this.ahead.get(node) ?? 0);
    this.lines[node - 1]!.push(JSON.stringify({ at, severity, text }));
  }

  nodes() {
    return Promise.resolve(this.lines.map((_, i) => ({ node: i + 1, state: 'answers' as const })));
  }

  async read(node: number, _: 'log', { from }: { from: number }): Promise<HistoryPage> {
    if (this.gone.has(node)) throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.NOT_EXIST, 'gone');
    const all = this.lines[node - 1]!;
    const time = new Date().getTime() + (this.ahead.get(node) ?? 0);
    return { head: '', lines: all.slice(from), begin: from, end: all.length, time };
  }

  async *pages(node: number, kind: 'log'): AsyncGenerator<HistoryPage, void> {
    yield await this.read(node, kind, { from: 0 });
  }

  get client(): HistoryClient {
    return this as unknown as HistoryClient;
  }
}

const texts = (entries: readonly LogEntry[]) => entries.map(({ text }) => text);

describe('The logs of all nodes', () => {
  let daemon: Daemon;
  let log: ClusterLog;

  beforeEach(() => {
    daemon = new Daemon([[], []]);
    log = new ClusterLog({ node: () => true, entry: ({ severity }) => severity !== 'debug' });
  });

  it('are one, in the order of time', async () => {
    for (const [node, second] of [
      [1, -9],
      [1, -5],
      [2, -8],
      [2, -7],
    ] as const)
      daemon.add(node, second, `${second}`);
    daemon.add(1, -6, 'not wanted', 'debug');
    daemon.lines[1]!.push('noise', 'null', '{"at":9e99,"severity":"info","text":"never"}');
    await log.look(daemon.client);
    assert.deepEqual(texts(await log.last(daemon.client, 3)), ['-8', '-7', '-5']);
    daemon.add(2, -4, 'new');
    assert.deepEqual(texts(await log.next(daemon.client)), ['new']);
    assert.deepEqual(await log.next(daemon.client), []);
  });

  it('do not show a line before another node can have an older one', async () => {
    await log.look(daemon.client);
    daemon.add(1, 3600, 'later');
    daemon.add(2, -1, 'now');
    assert.deepEqual(texts(await log.next(daemon.client)), ['now']);
  });

  it('have the times of this machine for a node whose clock is wrong', async () => {
    daemon.ahead.set(2, 3_600_000);
    daemon.add(1, -2, 'first');
    daemon.add(2, -1, 'second');
    await log.look(daemon.client);
    const entries = await log.last(daemon.client, 9);
    assert.deepEqual(texts(entries), ['first', 'second']);
    assert.ok(Math.abs(entries[1]!.at - daemon.began) < 3_000_000);
  });

  it('lack what has no possible time', async () => {
    daemon.ahead.set(2, 1e300);
    daemon.add(1, -1, 'possible');
    daemon.lines[1]!.push(JSON.stringify({ at: daemon.began, severity: 'info', text: 'impossible' }));
    await log.look(daemon.client);
    assert.deepEqual(texts(await log.last(daemon.client, 9)), ['possible']);
  });

  it('continue without a node that has left, and with it when it is back', async () => {
    await log.look(daemon.client);
    daemon.gone.add(2);
    daemon.add(1, -2, 'one');
    daemon.add(2, -1, 'two');
    assert.deepEqual(texts(await log.next(daemon.client)), ['one']);
    assert.deepEqual(log.missing, [{ node: 2, state: 'absent' }]);
    daemon.gone.clear();
    await log.look(daemon.client);
    assert.deepEqual(texts(await log.next(daemon.client)), ['two']);
    assert.deepEqual(log.missing, []);
  });
});
