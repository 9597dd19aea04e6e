import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { rotate } from '@coterie/test-support';
import {
  CpgProgram,
  Prng,
  QuorumProgram,
  cluster,
  watchCutOff,
  type SimulatedCluster,
} from '@coterie/testkit';

/** What programs have that join without settings. */
const MEMBER = { token: 400, token_max: 6400 };
const NOWHERE = [undefined, undefined, undefined];

/** Three nodes over knet, each with a program that watches quorum. */
class Trial {
  readonly world: SimulatedCluster;
  private programs: QuorumProgram[] = [];

  constructor(
    totem: Record<string, number> = MEMBER,
    private readonly seed = 1,
  ) {
    this.world = cluster({ nodes: 3, seed, transport: 'knet', config: { totem } });
    watchCutOff(this.world);
  }

  async form(): Promise<this> {
    const { world } = this;
    world.start();
    await world.settled();
    await world.run(500);
    this.programs = world.nodes.map((node) => new QuorumProgram(world, node));
    await world.run(100);
    return this;
  }

  /** Pauses a node again and again, until the result is called. */
  repeat(id: NodeId, pause: () => number, run: () => number): () => void {
    const { world } = this;
    let ended = false;
    const next = (): void => {
      if (ended) return;
      const length = pause();
      world.node(id).process.pause(length);
      world.schedule.after(length + run(), next);
    };
    world.schedule.after(run(), next);
    return () => void (ended = true);
  }

  /** Each node is paused for half of the time, 0.3 to 1.7 s at once. */
  starve(): () => void {
    const random = new Prng(this.seed);
    const ends = this.world.ids.map((id) =>
      this.repeat(
        id,
        () => random.between(300, 1700),
        () => random.between(20, 2000),
      ),
    );
    return () => ends.forEach((end) => end());
  }

  /** Returns at the beginning of the last pause. */
  async pause(id: NodeId, times: number): Promise<void> {
    for (let i = 0; i < times; i++) {
      if (i > 0) await this.world.run(1500);
      this.world.node(id).process.pause(700);
    }
  }

  async lengthen(id: NodeId): Promise<void> {
    await this.pause(id, 3);
    await this.world.run(2000);
    assert.deepEqual(this.tokens, [1600, 1600, 1600]);
  }

  shown(key: string): unknown[] {
    return this.world.nodes.map(({ executive }) => executive.database.get(`runtime.ring.${key}`)?.value);
  }

  get tokens(): unknown[] {
    return this.shown('lengthened_token');
  }

  evictions(since: number): number {
    return this.world.trace.events.filter((e) => e.kind === 'regular' && e.at > since && e.members.length < 3)
      .length;
  }

  /** Milliseconds until the others are quorate without this node. */
  async failover(id: NodeId): Promise<number> {
    const { world } = this;
    const began = world.now;
    const acts = ({ verdict }: QuorumProgram): boolean =>
      verdict?.quorate === true && !verdict.members.includes(id);
    assert.ok(await world.runUntil(() => this.programs.some(acts), 20_000));
    assert.deepEqual(world.trace.finish(), []);
    return world.now - began;
  }

  async resignsFirst(id: NodeId, deaf: boolean): Promise<void> {
    this.world.network.mute(id);
    if (deaf) this.world.network.deafen(id);
    await this.failover(id);
    assert.equal(this.programs[id - 1]!.verdict?.quorate, false, `node ${id}`);
  }
}

describe('nodes that are paused repeatedly', function () {
  this.timeout(300_000);

  it('evict each other while their timeouts are fixed', async () => {
    const trial = await new Trial({ token: 400 }).form();
    trial.starve();
    await trial.world.run(40_000);
    assert.ok(trial.evictions(20_000) > 10);
    assert.deepEqual(trial.tokens, NOWHERE);
  });

  for (const seed of rotate(0, [1, 2, 3])) {
    it(`lengthen their timeouts, keep working, and shorten them later (seed ${seed})`, async () => {
      const trial = await new Trial(MEMBER, seed).form();
      const { world } = trial;
      const programs = world.nodes.map((node) => new CpgProgram(world, node, 'g', node.id));
      await world.run(100);
      const end = trial.starve();
      await world.run(30_000);
      while (world.now < 120_000) {
        assert.ok(programs[0]!.say(10));
        const heard = (): boolean =>
          programs.every(({ heardLast }) => heardLast.get(1) === programs[0]!.sent);
        assert.ok(await world.runUntil(heard, 15_000));
        await world.run(1000);
      }
      end();
      assert.ok(await world.runUntil(() => trial.tokens.every((token) => token === undefined), 125_000, 500));
      await world.run(15_000);
      assert.equal(trial.evictions(30_000), 0);
      world.crash(3);
      assert.ok((await trial.failover(3)) < 1000);
    });
  }

  it('keep their timeouts after two pauses', async () => {
    const trial = await new Trial().form();
    await trial.pause(2, 2);
    await trial.world.run(2000);
    trial.world.crash(3);
    assert.ok((await trial.failover(3)) < 1000);
  });

  it('keep them if one has a fixed timeout, or all have a failure timeout', async () => {
    for (const id of [0, 1, 2, 3]) {
      const trial = new Trial(id === 0 ? { ...MEMBER, failure_timeout: 800 } : MEMBER);
      if (id > 0) trial.world.write({ totem: { token: 400, token_max: 0 } }, id);
      await trial.form();
      await trial.pause((id % 3) + 1, 4);
      await trial.world.run(3000);
      assert.deepEqual(trial.tokens, NOWHERE);
    }
  });

  it('go no further than token_max', async () => {
    const trial = await new Trial({ token: 400, token_max: 1000 }).form();
    await trial.pause(2, 3);
    await trial.world.run(2000);
    assert.deepEqual(trial.tokens, [1000, 1000, 1000]);
  });

  for (const change of ['lengthened', 'shortened']) {
    for (const state of ['commit', 'recovery', 'operational']) {
      it(`resign first if they are cut off in the ${state} state of a ring with ${change} timeouts`, async () => {
        for (const [id, deaf] of [
          [1, true],
          [2, false],
          [2, true],
          [3, false],
        ] as const) {
          const trial = await new Trial().form();
          const { world } = trial;
          const paused = (id % 3) + 1;
          await (change === 'lengthened' ? trial.pause(paused, 3) : trial.lengthen(paused));
          for (const next of ['gather', state])
            assert.ok(await world.runUntil(() => world.node(id).state === next, 70_000));
          await trial.resignsFirst(id, deaf);
        }
      });
    }
  }

  it('resign first while a member restarts, which knows nothing of the longer lease', async () => {
    for (let seed = 1; seed <= 8; seed++) {
      const trial = await new Trial(MEMBER, seed).form();
      await trial.lengthen(1);
      trial.world.restart(2);
      await trial.resignsFirst(1, true);
    }
  });

  it('wait for the lock clients of a node that freezes before it has told them the shorter deadline', async () => {
    const trial = await new Trial().form();
    const { world } = trial;
    await trial.lengthen(1);
    assert.ok(await world.runUntil(() => world.node(3).state === 'recovery', 70_000));
    assert.ok(await world.runUntil(() => world.nodes.every(({ state }) => state === 'operational')));
    world.node(3).process.pause(30_000);
    // The clients give up after the consensus timeout, and have half a token timeout to stop.
    assert.ok((await trial.failover(3)) > 1.2 * 1600 + 1600 / 2);
  });
});

describe('a node that runs 10 ms in every 100', function () {
  this.timeout(300_000);

  for (const totem of [MEMBER, { token: 3000 }]) {
    it(`is named by all members while that lasts, with a token timeout of ${totem.token} ms`, async () => {
      const trial = await new Trial(totem).form();
      const { world } = trial;
      const began = world.now;
      const end = trial.repeat(
        2,
        () => 90,
        () => 10,
      );
      await world.run(22_000);
      for (const percent of trial.shown('starved.2'))
        assert.ok(Number(percent) >= 50 && Number(percent) <= 90, String(percent));
      assert.deepEqual(
        [trial.shown('starved.1'), trial.tokens, trial.evictions(began)],
        [NOWHERE, NOWHERE, 0],
      );
      end();
      await world.run(22_000);
      assert.deepEqual(trial.shown('starved.2'), NOWHERE);
    });
  }

  it('is not confused with one that was frozen once', async () => {
    const trial = await new Trial().form();
    trial.world.node(2).process.pause(8000);
    assert.ok(!(await trial.world.runUntil(() => trial.shown('starved.2').some(Boolean), 25_000, 500)));
  });
});
