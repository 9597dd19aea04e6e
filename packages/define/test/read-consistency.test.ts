import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { BroadcastChannel, receiveMessageOnPort } from 'node:worker_threads';
import { table } from '@coterie/sdk/define';
import { ManualTime } from '@coterie/test-support/manual-time';
import { versionOf } from '../dist/definition/version.js';
import { ALL_KEYS, MAX_UNSAFE_CHARS } from '../dist/handlers/unsafe-keys.js';
import type { Query } from '../dist/ring/queries.js';
import { Feed } from '../dist/ring/reads/feed.js';
import { NodeReads } from '../dist/ring/reads/node-reads.js';
import { SafeVersion } from '../dist/ring/reads/safe-version.js';
import { Sender } from '../dist/ring/sender.js';
import { encodeKey } from '../dist/storage/keys.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { decodeAnswer } from '../dist/wire/index.js';
import { readValue, writeValue } from '../dist/wire/values.js';
import { Control, Reader } from '../dist/workers/queries/control.js';

/** A store whose versions are numbered from 1, and which lists the versions that are held. */
class CountingStore {
  isEmpty = false;
  readonly held: number[] = [];
  private last = 0;
  readonly versions = {
    arena: {
      chunks: [] as string[],
      memoryFrom: (at: number): string[] => this.versions.arena.chunks.slice(at),
    },
    share: (hold: { root: number }) => (this.held.push(hold.root), hold),
    release: ({ root }: { root: number }): void => {
      assert.ok(this.held.includes(root));
      this.held.splice(this.held.indexOf(root), 1);
    },
  };

  hold(): { root: number } {
    return this.versions.share({ root: ++this.last });
  }
}

describe('The sender of a node', () => {
  const senderOf = (Cluster: object, complete = true): Sender =>
    new Sender({ Cluster } as never, undefined as never, () => ({ complete }) as never, assert.fail);

  it('is current only with the whole state, outside a synchronisation, and with quorum', () => {
    const healthy = { synchronising: false, quorate: true };
    assert.equal(senderOf(healthy).isCurrent(), true);
    assert.equal(senderOf(healthy, false).isCurrent(), false);
    assert.equal(senderOf({ ...healthy, synchronising: true }).isCurrent(), false);
    assert.equal(senderOf({ ...healthy, quorate: false }).isCurrent(), false);
  });

  it('has the lease of its cluster', () => {
    assert.deepEqual(
      [0, 7, Infinity].map((lease) => senderOf({ lease }).lease()),
      [0, 7, Infinity],
    );
  });
});

describe('The version that queries read', () => {
  let store: CountingStore;
  let safe: SafeVersion;
  let changes: number;
  const state = (): unknown[] => [safe.hold?.root, safe.unsafeKeys, store.held];

  beforeEach(() => {
    safe = new SafeVersion((store = new CountingStore()) as never);
    changes = 0;
    safe.changed = () => changes++;
  });

  it('advances only when a step is safe, and until then lists the keys that the step has written', () => {
    const [first, second] = [safe.applied(['ra\t1']), safe.applied(['rb'])];
    assert.deepEqual([state(), changes], [[undefined, 'ra\nrb\n', [1, 2]], 2]);
    first(true);
    assert.deepEqual([state(), changes], [[1, 'rb\n', [1, 2]], 3]);
    second(true);
    assert.deepEqual(state(), [2, '', [2]]);
    safe.applied([]);
    assert.equal(changes, 4);
  });

  it('never goes back to an earlier step', () => {
    const [first, second] = [safe.applied(['ra']), safe.applied(['rb'])];
    second(true);
    first(true);
    assert.deepEqual(state(), [2, '', [2]]);
  });

  it('stays after steps that may be lost, whose keys are unsafe until a later step is safe', () => {
    assert.equal(safe.applied([])(true), false);
    for (const writes of [['ra\t1'], ['c1\tcaller'], [], ['rb']])
      assert.equal(safe.applied(writes)(false), false);
    assert.deepEqual(state(), [1, 'ra\nrb\n', [1]]);
    assert.deepEqual([safe.applied([])(true), safe.applied([])(true)], [true, false]);
    assert.deepEqual(state(), [7, '', [7]]);
  });

  it('advances to a step that becomes safe after a later one has failed', () => {
    safe.applied([])(true);
    const earlier = safe.applied(['ra']);
    safe.applied(['rb'])(false);
    earlier(true);
    assert.deepEqual(state(), [2, 'rb\n', [2]]);
    assert.equal(safe.applied([])(true), true);
  });

  it('is released once failed steps have made all keys unsafe, and does not return before a later step is safe', () => {
    safe.applied([])(true);
    const earlier = safe.applied(['ra']);
    for (const write of [ALL_KEYS, 'rb']) safe.applied([write])(false);
    earlier(true);
    assert.deepEqual(state(), [undefined, '', []]);
    assert.deepEqual([safe.applied([])(true), state()], [true, [5, '', [5]]]);
  });

  it('does not exist after the tables were replaced, even if a step on the old tables becomes safe', () => {
    safe.applied([])(true);
    const late = safe.applied(['ra']);
    const next = new CountingStore();
    safe.replace(next as never);
    late(true);
    assert.deepEqual([state(), safe.store], [[undefined, '', []], next]);
  });

  it('treats all keys as unsafe after a change of the catalog, or if there are too many', () => {
    safe.applied(['r'.padEnd(MAX_UNSAFE_CHARS - 1)]);
    assert.equal(safe.unsafeKeys.length, MAX_UNSAFE_CHARS);
    const last = safe.applied(['ra']);
    assert.equal(safe.unsafeKeys, ALL_KEYS);
    last(true);
    for (const write of ['ra', ALL_KEYS]) safe.applied([write]);
    assert.equal(safe.unsafeKeys, ALL_KEYS);
  });
});

describe('The version that a node shares with a program in its process', () => {
  let time: ManualTime;
  let store: CountingStore;
  let safe: SafeVersion;
  let node: { isCurrent: boolean; isOpen: boolean; lease: number; spec: object; updates: number };
  let feed: Feed;
  let channel: BroadcastChannel;
  let control: Control;
  const client = {} as never;

  /** Receives the notes of the node, as the program does. */
  function notes(): unknown[] {
    const { message } = receiveMessageOnPort(channel as never) ?? {};
    if (message === undefined) return [];
    if (message.kind === 'store') control = new Control(message.control);
    return [message.chunks ?? message.kind, ...notes()];
  }

  function root(): number | undefined {
    feed.update();
    notes();
    const pinned = control.pin(Reader.inline);
    control.unpin(Reader.inline);
    return pinned?.root;
  }

  beforeEach(() => {
    node = { isCurrent: true, isOpen: true, lease: Infinity, spec: {}, updates: 0 };
    safe = new SafeVersion((store = new CountingStore()) as never);
    feed = new Feed((time = new ManualTime()), {
      safe,
      version: { spec: node.spec } as never,
      threads: undefined,
      isCurrent: () => (node.updates++, node.isCurrent),
      isOpen: () => node.isOpen,
      lease: () => node.lease,
      now: () => 0,
      report: () => undefined,
    });
    const name = randomUUID();
    channel = new BroadcastChannel(name);
    feed.add(client, name);
  });
  afterEach(() => (feed.stop(), channel.close()));

  it('is the last safe one, with the keys that are unsafe', () => {
    const first = safe.applied([]);
    assert.equal(root(), undefined);
    first(true);
    safe.applied(['ra']);
    assert.deepEqual([root(), control.pin(Reader.inline)?.unsafeKeys], [1, 'ra\n']);
  });

  it('is withdrawn while the node is not current, is closed to such reads, or has no lease', () => {
    safe.applied([])(true);
    for (const change of [{ isCurrent: false }, { isOpen: false }, { lease: 0 }]) {
      Object.assign(node, { isCurrent: true, isOpen: true, lease: Infinity });
      assert.equal(root(), 1);
      Object.assign(node, change);
      assert.equal(root(), undefined);
    }
  });

  it('is empty for an unused engine, unless that engine has settings', () => {
    store.isEmpty = true;
    assert.equal(root(), 0);
    Object.assign(node.spec, { settings: {} });
    assert.equal(root(), undefined);
  });

  it('is renewed after 40 % of a lease of at most 2.5 s, but not more often than every 20 ms', () => {
    let dueMs = 1000;
    for (const [lease, nextMs] of [
      [1001, 400],
      [0, 20],
      [9000, 1000],
      [9000, 1000],
    ] as const) {
      Object.assign(node, { lease, updates: 0 });
      time.advance(dueMs - 1);
      assert.equal(node.updates, 0);
      time.advance(1);
      assert.equal(node.updates, 1);
      dueMs = nextMs;
    }
  });

  it('stays in memory while the program reads it, also after the program has disconnected', () => {
    safe.applied([])(true);
    root();
    control.pin(Reader.inline);
    safe.applied([])(true);
    feed.update();
    assert.deepEqual(store.held, [1, 2, 2]);
    feed.drop(client);
    time.advance(5000);
    assert.deepEqual(store.held, [1, 2]);
    control.unpin(Reader.inline);
    time.advance(1000);
    assert.deepEqual([store.held, control.pin(Reader.inline)], [[2], undefined]);
    node.updates = 0;
    feed.update();
    assert.equal(node.updates, 0);
  });

  it('is released once a later one is shared, and when the node stops', () => {
    for (const version of [1, 2, 3]) {
      safe.applied([])(true);
      assert.deepEqual([root(), store.held], [version, [version, version]]);
    }
    feed.stop();
    assert.deepEqual(store.held, [3]);
  });

  it('comes after the memory that it needs, and is withdrawn when the tables are replaced', () => {
    assert.deepEqual(notes(), ['store']);
    for (const chunk of 'ab') {
      store.versions.arena.chunks.push(chunk);
      safe.applied([])(true);
      feed.update();
      feed.update();
      assert.deepEqual(notes(), [[chunk]]);
    }
    const former = control;
    safe.replace(new CountingStore() as never);
    feed.update();
    assert.deepEqual([notes(), former.pin(Reader.inline), store.held], [['store'], undefined, []]);
  });
});

describe('A query that a node runs', () => {
  let store: PagedStore;
  let safe: SafeVersion;
  let isCurrent: boolean;
  let reads: NodeReads;
  let steps: unknown[];
  const ROW = `rrows/${encodeKey('a')}`;

  /** Returns the callback for whether the write is safe. */
  function write(value: string): (isSafe: boolean) => void {
    const lines = [`${ROW}\t${writeValue(value)}`];
    store.apply(lines);
    return safe.applied(lines);
  }

  function ask(call: unknown[], mayWait = true, more: Partial<Query> = {}): unknown[] {
    const answer: Query['answer'] = (outcome) => {
      const decoded = outcome.kind === 'answered' ? decodeAnswer(outcome.answer) : undefined;
      steps.push(decoded?.kind === 'value' ? readValue(decoded.value) : outcome.kind);
    };
    const query = { line: writeValue(call), linearizable: false, watcher: undefined, answer, ...more };
    reads.run([query], mayWait ? () => steps.push('waits') : undefined);
    return steps.splice(0);
  }

  beforeEach(() => {
    [store, isCurrent, steps] = [new PagedStore(), true, []];
    safe = new SafeVersion(store);
    const time = new ManualTime();
    const queries = {
      get: ({ rows }: { rows: Map<string, string> }, key: string) => rows.get(key) ?? 'none',
      settings: ({ settings }: { settings: object }) => settings,
    };
    const settings = { colour: 'red', token: '' };
    const spec = { name: 'app', tables: { rows: table() }, commands: {}, queries, settings };
    const ports = {
      Clock: time,
      Timers: time,
      Counters: { counter: () => ({ value: 0 }) },
      Config: { section: { colour: 'blue', token: 'secret' }, secretKeys: ['token'] },
    };
    reads = new NodeReads(
      versionOf({ ...spec, handlerTimeout: Infinity } as never, undefined),
      { injected: () => ({}), randomId: () => '', threw: assert.fail },
      ports as never,
      { safe, isCurrent: () => isCurrent, now: () => 0 },
      { verdict: () => 'run' } as never,
      undefined,
    );
  });

  it('waits if it reads an unsafe write, unless it has waited already', () => {
    write('old')(true);
    const settle = write('new');
    assert.deepEqual(
      [ask(['get', 'a']), ask(['get', 'b']), ask(['get', 'a'], false)],
      [['waits'], ['none'], ['old']],
    );
    settle(true);
    assert.deepEqual(ask(['get', 'a']), ['new']);
  });

  it('is refused while the node is not current, or has data but no safe version', () => {
    isCurrent = false;
    assert.deepEqual(ask(['get', 'a']), ['unavailable']);
    isCurrent = true;
    assert.deepEqual(ask(['get', 'a']), ['none']);
    write('lost')(false);
    assert.deepEqual(ask(['get', 'a'], false), ['unavailable']);
  });

  it('reads the safe version if it is live, and reports what it has read', () => {
    write('old')(true);
    write('new');
    const watcher = {
      began: () => steps.push('began'),
      read: (intervals: readonly (readonly string[])[]) =>
        steps.push(intervals.some(([from]) => from === ROW)),
      answer: assert.fail,
    };
    assert.deepEqual(ask(['get', 'a'], true, { watcher: watcher as never }), ['began', true, 'old']);
  });

  it('holds its version only while it runs', () => {
    write('old')(true);
    const held: unknown[] = [];
    const share = (hold: unknown): unknown => held.push(hold);
    Object.assign(store.versions, { share, release: () => steps.push(held.pop() === safe.hold) });
    assert.deepEqual(ask(['get', 'a']), [true, 'old']);
  });

  it('needs no current version if it has no handler', () => {
    isCurrent = false;
    assert.deepEqual(ask(['other']), ['answered']);
  });

  it("sees the node's own settings, without secrets, only until the first step", () => {
    assert.deepEqual(ask(['settings']), [{ colour: 'blue', token: '' }]);
    write('old')(true);
    assert.deepEqual(ask(['settings']), [{ colour: 'red', token: '' }]);
  });
});
