import assert from 'node:assert/strict';
import { CoterieError, CsError, type Timer } from '@coterie/sdk';
import { cluster } from '@coterie/testkit';
import { clientOn, type EngineClient } from '../dist/client/client.js';
import type { ClientHost, LinkListener } from '../dist/client/host.js';
import { EventId, RequestId, success, type CallBatch } from '../dist/wire/index.js';

const ENGINE = { name: 'notes', commands: ['add'], queries: ['get'], events: [], tables: ['notes'] };
const ANSWER = success();
const ROUND_TRIP_MS = 10;
const MAX_HOLD_MS = 25;

/** A client in virtual time. Its node runs one batch at a time, and queues the commands that arrive meanwhile. */
class Site implements ClientHost {
  roundTripMs = ROUND_TRIP_MS;
  /** The commands that fit into a batch. */
  room = Infinity;
  /** While this is set, the node answers nothing. */
  isBlocked = false;
  readonly client: EngineClient;
  /** For each command that was sent, how long the client has held it. */
  readonly holds: number[] = [];
  readonly batches: number[] = [];
  readonly order: number[] = [];
  runningTimers = 0;
  private readonly simulation = cluster({ nodes: 1 });
  private readonly schedule = this.simulation.schedule;
  private readonly calledAt: number[] = [];
  private handlers = new Map<number, (event: object) => void>();
  private listener: LinkListener | undefined;
  private queue: number[] = [];
  private isBusy = false;

  constructor(engine: object = ENGINE) {
    this.client = clientOn(engine as never, this, { callSites: false });
  }

  now = (): number => this.schedule.now;
  soon = (step: () => void): void => this.schedule.after(0, step);
  id = (): string => 'program';
  waiting = (): void => undefined;
  random = (): number => this.simulation.random.next();
  sleep = (ms: number): Promise<void> => new Promise((resolve) => this.schedule.after(ms, resolve));

  timer(expire: () => void): Timer {
    let start: object | undefined;
    const stop = (): void => {
      if (start !== undefined) this.runningTimers--;
      start = undefined;
    };
    return {
      get running() {
        return start !== undefined;
      },
      start: (ms) => {
        stop();
        this.runningTimers++;
        const own = (start = {});
        this.schedule.after(ms, () => start === own && (stop(), expire()));
      },
      stop,
    };
  }

  connect(listener: LinkListener): void {
    this.listener = listener;
    this.soon(() =>
      listener.opened({
        send: (id, _, request) => this.received(id, request as never),
        ask: (_id, _codec, _value, answered) => this.soon(() => answered(CsError.OK)),
        on: (id, _, handler) => void this.handlers.set(id, handler as never),
        close: () => Promise.resolve(),
      }),
    );
  }

  disconnect(): void {
    [this.handlers, this.queue] = [new Map(), []];
    this.listener!.ended(new CoterieError('COTERIE_E_CLIENT_LOST', 'the node has restarted'));
  }

  add(client = this.client): Promise<unknown> {
    return client.call('add', this.calledAt.push(this.now()) - 1);
  }

  /** Callers that each call again after a pause, for so many milliseconds. */
  async loop(callers: number, ms: number, pause = (_: number): unknown => this.sleep(this.random())) {
    const end = this.now() + ms;
    const caller = async (at: number): Promise<void> => {
      // These two groups would take turns for ever.
      await this.sleep(at % 2 === 0 ? 0 : this.roundTripMs / 2);
      while (this.now() < end) await this.add().then(() => pause(at));
    };
    await Promise.all(Array.from({ length: callers }, (_, at) => caller(at)));
  }

  async arrivals(count: number, gapMs: (at: number) => number): Promise<void> {
    const calls = [];
    for (let at = 0; at < count; at++) {
      calls.push(this.add());
      await this.sleep(gapMs(at));
    }
    await Promise.all(calls);
  }

  /** Runs the virtual time until the promise settles. */
  async run<T>(work: Promise<T>): Promise<T> {
    const state = { isDone: false };
    const finished = work.finally(() => (state.isDone = true));
    finished.catch(() => undefined);
    for (;;) {
      await new Promise((resolve) => process.nextTick(resolve));
      if (state.isDone) return finished;
      assert.ok(this.schedule.step(), 'the program hangs');
    }
  }

  /** Resolves at a time when the client gathers, and has just received the answers for all 16 callers. */
  async gathered(): Promise<void> {
    const state = { hasEnded: false };
    const caller = async (at: number): Promise<void> => {
      await this.sleep((at % 2) * 5);
      while (!state.hasEnded) {
        await this.add();
        if (this.now() > 1000 && this.batches.at(-1) === 16) state.hasEnded = true;
        else await this.sleep(0.5);
      }
    };
    await Promise.all(Array.from({ length: 16 }, (_, at) => caller(at)));
    this.holds.length = 0;
  }

  private received(id: number, request: CallBatch & { query: number }): void {
    const outcome = { kind: 'answered', answer: ANSWER };
    if (id === RequestId.query)
      this.soon(() => this.handlers.get(EventId.result)!({ query: request.query, outcome }));
    if (id !== RequestId.calls) return;
    for (const [at, line] of request.lines.split('\n').entries()) {
      const number = Number(/\d+/.exec(line)?.[0] ?? NaN);
      this.queue.push(request.firstCall + at);
      if (Number.isNaN(number)) continue;
      this.order.push(number);
      this.holds.push(this.now() - this.calledAt[number]!);
    }
    this.runBatch();
  }

  private runBatch(): void {
    if (this.isBusy || this.isBlocked || this.queue.length === 0) return;
    const batch = this.queue.splice(0, this.room);
    const { handlers } = this;
    this.isBusy = true;
    this.schedule.after(this.roundTripMs, () => {
      this.isBusy = false;
      this.runBatch();
      if (handlers !== this.handlers) return;
      this.batches.push(batch.length);
      handlers.get(EventId.answers)!({ firstCall: batch[0], lines: batch.map(() => ANSWER).join('\n') });
    });
  }
}

const longest = (holds: readonly number[]): number => holds.reduce((most, each) => Math.max(most, each), 0);

describe('Group commit in a client', () => {
  let site: Site;
  beforeEach(() => void (site = new Site()));

  /** Returns how many commands the load completes, as a multiple of their number without group commit. */
  async function gain(load: (on: Site) => Promise<unknown>): Promise<number> {
    const plain = new Site({ ...ENGINE, tables: undefined });
    for (const each of [site, plain]) await each.run(load(each));
    assert.equal(longest(plain.holds), 0);
    return site.order.length / plain.order.length;
  }

  it('joins the callers of a loop in one batch, and sends each command once and in order', async () => {
    assert.ok((await gain((on) => on.loop(16, 4000))) > 1.6);
    assert.deepEqual(site.order, [...site.order.keys()]);
    assert.ok(longest(site.holds) <= MAX_HOLD_MS);
  });

  for (const [callers, isGathered] of [
    [1, false],
    [7, false],
    [8, true],
    [128, true],
    [129, false],
  ] as const)
    it(`${isGathered ? 'holds' : 'never holds'} the commands of ${callers} callers in a loop`, async () => {
      await site.run(site.loop(callers, 500));
      assert.equal(longest(site.holds) > 0, isGathered);
    });

  for (const perSecond of [150, 1000])
    for (const roundTripMs of [2, 10, 20, 60])
      it(`never holds ${perSecond} independent commands a second that take ${roundTripMs} ms`, async () => {
        site.roundTripMs = roundTripMs;
        await site.run(site.arrivals(2000, () => (-1000 * Math.log(1 - site.random())) / perSecond));
        await site.run(site.arrivals(1000, () => 1000 / perSecond));
        assert.deepEqual([site.holds.length, longest(site.holds)], [3000, 0]);
      });

  it('never holds a loop whose round trips take 50 ms', async () => {
    site.roundTripMs = 50;
    await site.run(site.loop(16, 8000));
    assert.equal(longest(site.holds), 0);
  });

  it('never holds a program that waits for each of its bursts, or for a single command between them', async () => {
    const program = async (): Promise<void> => {
      for (let round = 1; round <= 200; round++)
        await Promise.all(Array.from({ length: round % 20 === 0 ? 1 : 10 }, () => site.add()));
    };
    await site.run(program());
    assert.equal(longest(site.holds), 0);
  });

  for (const pauseMs of [3, 9, 15, 100])
    it(`does not slow a loop in which one caller pauses for ${pauseMs} ms`, async () => {
      const load = (on: Site) => on.loop(16, 2000, (at) => on.sleep(at === 0 ? pauseMs : 0.1));
      assert.ok((await gain(load)) >= 1);
    });

  it('does not slow callers that read after each write', async () =>
    assert.ok((await gain((on) => on.loop(16, 2000, () => on.client.call('get')))) >= 1));

  it('rarely tries again if holding makes the callers slower', async () => {
    const load = (on: Site) => ((on.room = 4), on.loop(8, 20_000, () => on.sleep(3)));
    const ratio = await gain(load);
    assert.ok(ratio > 0.99 && ratio < 1, `${ratio}`);
  });

  it('compares again from time to time, without holding', async () => {
    await site.run(site.loop(16, 6500));
    const flags = site.holds.slice(1000).map((ms) => (ms > 0 ? 'h' : '-'));
    assert.match(flags.join(''), /h-{200,}h/);
  });

  describe('that is gathering', () => {
    beforeEach(() => site.run(site.gathered()));

    it('holds a caller that is left alone only once, and briefly', async () => {
      await site.run(site.loop(1, 500, () => undefined));
      const [first, ...later] = site.holds;
      assert.ok(first! > 0 && first! <= MAX_HOLD_MS);
      assert.equal(longest(later), 0);
    });

    it('does not hold a command that comes after a break', async () => {
      await site.run(site.sleep(MAX_HOLD_MS).then(() => site.add()));
      assert.deepEqual(site.holds, [0]);
    });

    it('stops holding when a further caller appears', async () => {
      await site.run(Promise.all(Array.from({ length: 17 }, () => site.add())));
      await site.run(site.add());
      assert.equal(longest(site.holds), 0);
    });

    it('sends a command at once for a query that has to see it', async () => {
      const seen: string[] = [];
      const calls = [site.add(), site.sleep(2).then(() => site.client.call('get'))];
      await site.run(Promise.all(calls.map((call, at) => call.then(() => seen.push(at ? 'read' : 'write')))));
      assert.deepEqual([seen, site.holds.map(Math.round)], [['write', 'read'], [2]]);
    });

    for (const [timeout, isHeld] of [
      [999, false],
      [1000, true],
    ] as const)
      it(`${isHeld ? 'holds' : 'does not hold'} a command with a timeout of ${timeout} ms`, async () => {
        await site.run(site.add(site.client.withOptions({ timeout })));
        assert.equal(site.holds[0]! > 0, isHeld);
      });

    it('does not make commands wait for others that are pending for long', async () => {
      site.isBlocked = true;
      const calls = site.arrivals(12, () => 10);
      await site.run(site.sleep(200));
      assert.ok(longest(site.holds) <= MAX_HOLD_MS);
      assert.deepEqual(site.holds.slice(3), Array(9).fill(0));
      site.isBlocked = false;
      await site.run(Promise.all([site.add(), calls]));
    });

    it('never sends a held command that is aborted, and sends the next one', async () => {
      const controller = new AbortController();
      const aborted = site.add(site.client.withOptions({ signal: controller.signal }));
      const next = site.add();
      await site.run(site.sleep(2));
      controller.abort();
      await assert.rejects(aborted, { code: 'COTERIE_E_CALL_ABORTED', mayHaveTakenEffect: false });
      await site.run(next);
      assert.equal(site.holds.length, 1);
    });

    it('fails a held command when it is closed, and leaves no timer running', async () => {
      const failure = { code: 'COTERIE_E_CLIENT_CLOSED', mayHaveTakenEffect: false };
      const held = assert.rejects(site.add(), failure);
      await site.run(site.sleep(2));
      await Promise.all([site.client.close(), held]);
      assert.deepEqual([site.holds, site.runningTimers], [[], 0]);
    });

    it('sends a held command as soon as it has reconnected', async () => {
      const held = site.add();
      await site.run(site.sleep(2));
      site.disconnect();
      await site.run(held);
      await site.run(site.add());
      assert.deepEqual([site.holds.length, site.holds[1]], [2, 0]);
    });
  });
});
