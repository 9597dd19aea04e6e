import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { rotate } from '@coterie/test-support';
import {
  CpgProgram,
  QuorumProgram,
  cluster,
  watchCutOff,
  type ClusterOptions,
  type SimulatedCluster,
} from '@coterie/testkit';

/** corosync's default timeouts. */
const DEFAULTS = { token: 3000, token_coefficient: 650 };

/** A cluster with a program on each node that watches quorum. */
class Watched {
  readonly world: SimulatedCluster;
  readonly token: number;
  private readonly programs = new Map<NodeId, QuorumProgram>();

  constructor({ config, ...options }: ClusterOptions) {
    this.world = cluster({ ...options, config: { ...config, totem: { ...DEFAULTS, ...config?.totem } } });
    this.token = DEFAULTS.token + (this.world.ids.length - 2) * DEFAULTS.token_coefficient;
    watchCutOff(this.world);
  }

  /** @param phase share of the token timeout to wait afterwards: faults strike at different places of the token */
  async form(phase = 0.3, ids = this.world.ids): Promise<this> {
    const { world } = this;
    world.start(...ids);
    await world.settled();
    assert.ok(await world.runUntil(() => world.nodes.every(({ executive }) => executive.dump().quorate)));
    for (const node of world.nodes) this.programs.set(node.id, new QuorumProgram(world, node));
    await world.run((1 + phase) * this.token);
    return this;
  }

  /** Keeps the token moving. */
  talk(id: NodeId): void {
    const program = new CpgProgram(this.world, this.world.node(id), 'g', 1000);
    const say = (): void => {
      program.say(10);
      this.world.schedule.after(20, say);
    };
    say();
  }

  /** Unplugs the node while it stalls. A message has set the token moving, so the token is what it reads next. */
  async unplugInStall(id: NodeId, milliseconds: number): Promise<void> {
    const { world } = this;
    const program = new CpgProgram(world, world.node(id), 'g', 1000);
    await world.run(100);
    program.say(10);
    await world.run(2);
    const { process } = world.node(id);
    process.stall(milliseconds);
    world.network.mute(id);
    assert.ok(await world.runUntil(() => process.paused));
    world.network.deafen(id);
  }

  /** Waits until the others are quorate without these nodes, which must have lost quorum by then. */
  async goesOnWithout(out: readonly NodeId[], what: string, timeouts = 2.3): Promise<void> {
    const acts = ({ verdict }: QuorumProgram): boolean =>
      verdict?.quorate === true && !verdict.members.some((id) => out.includes(id));
    const programs = [...this.programs.values()];
    assert.ok(await this.world.runUntil(() => programs.some(acts), timeouts * this.token), `${what}: stuck`);
    for (const id of out) assert.equal(this.programs.get(id)!.verdict?.quorate, false, `${what}: node ${id}`);
    assert.deepEqual(this.world.trace.finish(), [], what);
  }

  /** How often programs on these nodes were told that there is no quorum. */
  losses(ids: readonly NodeId[]): number {
    return this.world.trace.events.filter((e) => e.kind === 'quorum' && !e.quorate && ids.includes(e.node))
      .length;
  }
}

const cuts: Record<string, (world: SimulatedCluster, id: NodeId) => void> = {
  'cannot send': ({ network }, id) => network.mute(id),
  'cannot receive': ({ network }, id) => network.deafen(id),
  'is unplugged': ({ network }, id) => {
    network.mute(id);
    network.deafen(id);
  },
};

describe('the checker of Q8', () => {
  it('reports a quorate node whose interface is down, as with two_node', async () => {
    const config = { quorum: { two_node: 1 } };
    const { world, token } = await new Watched({ nodes: 2, transport: 'udpu', config }).form();
    world.network.interface(2, 0).up = false;
    await world.run(3 * token);
    assert.match(
      world.trace
        .finish()
        .map(({ message }) => message)
        .join(),
      /is cut off and still quorate/,
    );
  });

  it('accepts a node that has disconnected its programs in order to stop', async () => {
    // With two_node it does not resign.
    const trial = await new Watched({ nodes: 2, config: { quorum: { two_node: 1 } } }).form();
    const { world, token } = trial;
    const node = world.node(2);
    const own = new QuorumProgram(world, node);
    const other = new QuorumProgram(world, world.node(1));
    trial.talk(2);
    await world.run(100);
    world.network.mute(2);
    await world.run(2.2 * token - 80);
    world.leave(2);
    assert.ok(await world.runUntil(() => other.verdict?.members.length === 1));
    assert.deepEqual(
      [node.alive, own.verdict?.quorate, own.client.closed],
      [true, true, 'the node is leaving'],
    );
    assert.deepEqual(world.trace.finish(), []);
  });
});

// The simulation's own transport broadcasts, as udp does.
for (const transport of rotate(0, [undefined, 'udpu', 'knet'] as const)) {
  const wiring = transport === undefined ? {} : { transport };

  describe(`a node that is cut off, over ${transport ?? 'broadcasts'}`, function () {
    this.timeout(300_000);

    for (const [what, cut] of Object.entries(cuts)) {
      it(`loses quorum before the others act if it ${what}`, async () => {
        for (const nodes of [3, 5]) {
          for (let id = 1; id <= nodes; id++) {
            const trial = await new Watched({ nodes, seed: id, ...wiring }).form(id / 17);
            cut(trial.world, id);
            await trial.goesOnWithout([id], `node ${id} of ${nodes}`, what === 'cannot receive' ? 3.5 : 2.3);
          }
        }
      });

      it(`loses quorum first if it ${what} while another node joins, which makes the others gather early`, async () => {
        for (const id of [1, 3]) {
          const trial = await new Watched({ nodes: 5, ...wiring }).form(0.3, [1, 2, 3, 4]);
          cut(trial.world, id);
          trial.world.start(5);
          await trial.goesOnWithout([id], `node ${id}`, 3.5);
        }
      });
    }

    for (const [what, cut] of Object.entries(cuts)) {
      // The ring of a deaf node ends the others' first one, which then wait for it again.
      const limit = what === 'cannot receive' ? 6000 : 3750;
      it(`loses quorum first within ${limit} ms of a failure timeout of 3000 if it ${what}`, async () => {
        for (const nodes of [3, 5]) {
          for (let id = 1; id <= nodes; id++) {
            const config = { totem: { failure_timeout: 3000 } };
            const trial = await new Watched({ nodes, seed: id, config, ...wiring }).form(id / 17);
            cut(trial.world, id);
            await trial.goesOnWithout([id], `node ${id} of ${nodes}`, limit / trial.token);
          }
        }
      });
    }

    it('loses quorum first if it alone lacks the failure timeout, or has a longer one', async () => {
      for (const failure_timeout of [0, 5000]) {
        for (const id of [1, 2, 3]) {
          const trial = new Watched({ nodes: 3, config: { totem: { failure_timeout: 1000 } }, ...wiring });
          trial.world.write({ totem: { failure_timeout } }, id);
          await trial.form();
          cuts['is unplugged']!(trial.world, id);
          await trial.goesOnWithout([id], `node ${id} with ${failure_timeout}`);
        }
      }
    });

    it('loses quorum first if the only member that it reaches changes sides while the ring forms', async () => {
      for (const [first, both, last] of [
        [1, 2, 3],
        [3, 2, 1],
        [2, 1, 3],
      ] as const) {
        for (const timeouts of [1.2, 1.6, 2, 2.1]) {
          const trial = await new Watched({ nodes: 3, ...wiring }).form();
          trial.world.partition([first], [both, last]);
          await trial.world.run(timeouts * trial.token);
          trial.world.partition([first, both], [last]);
          await trial.goesOnWithout([last], `node ${last} after ${timeouts} token timeouts`, 4);
        }
      }
    });

    it('loses quorum first while a member restarts, which knows nothing of its lease', async () => {
      const trial = await new Watched({ nodes: 3, ...wiring }).form();
      trial.world.partition([1], [2, 3]);
      trial.world.restart(2);
      await trial.goesOnWithout([1], 'node 1');
    });

    it('loses quorum first if the others are partitioned until they have resigned too, and then merge at once', async () => {
      const trial = await new Watched({ nodes: 3, ...wiring }).form();
      const { world } = trial;
      // The token is lost after node 2, whose lease thus ends a rotation later than those of the others.
      world.network.cut(2, 3);
      await world.run(trial.token / 3);
      world.partition([1], [2], [3]);
      assert.ok(await world.runUntil(() => trial.losses([1, 3]) === 2, 3 * trial.token));
      assert.equal(trial.losses([2]), 0);
      world.partition([2], [1, 3]);
      trial.talk(1);
      await trial.goesOnWithout([2], 'node 2');
    });

    it('loses quorum first in a busy ring', async () => {
      for (const id of [1, 2, 4]) {
        const trial = await new Watched({ nodes: 4, ...wiring }).form();
        trial.talk(3);
        await trial.world.run(100);
        trial.world.network.mute(id);
        await trial.goesOnWithout([id], `node ${id}`);
      }
    });

    it('loses quorum first if it reads a stale token after a stall, before its timers run', async () => {
      for (const id of [1, 2, 3]) {
        for (const timeouts of [0.9, 1.25, 1.6, 2]) {
          const trial = await new Watched({ nodes: 3, ...wiring }).form();
          await trial.unplugInStall(id, timeouts * trial.token);
          await trial.goesOnWithout([id], `node ${id}, stalled for ${timeouts} token timeouts`);
        }
      }
    });

    it('loses quorum first after a pause that ends within its lease', async () => {
      for (const id of [1, 2, 3]) {
        for (const from of [0, 0.6, 1.1]) {
          const trial = await new Watched({ nodes: 3, ...wiring }).form();
          const { world, token } = trial;
          trial.talk(2);
          await world.run(100);
          cuts['is unplugged']!(world, id);
          await world.run(from * token);
          world.node(id).process.pause((2 - from) * token);
          await trial.goesOnWithout([id], `node ${id}, paused after ${from} token timeouts`);
        }
      }
    });

    it('loses quorum first among 16 nodes', async () => {
      const id = transport === 'knet' ? 7 : 1;
      const trial = await new Watched({ nodes: 16, ...wiring }).form();
      trial.world.network.mute(id);
      await trial.goesOnWithout([id], `node ${id}`);
    });

    it('loses quorum first together with another one, which it still reaches', async () => {
      for (const out of [
        [1, 2],
        [3, 5],
      ]) {
        const trial = await new Watched({ nodes: 5, ...wiring }).form();
        const { network, ids } = trial.world;
        for (const from of out) for (const to of ids) if (!out.includes(to)) network.cutOneWay(from, to);
        await trial.goesOnWithout(out, `nodes ${out.join(' ')}`);
      }
    });

    for (const [what, options, out] of [
      ['a majority', { nodes: 5 }, [2, 4]],
      ['the only voter', { nodes: 3, nodelist: { 1: { quorum_votes: 0 }, 3: { quorum_votes: 0 } } }, [1, 3]],
      ['the tie-breaker', { nodes: 4, config: { quorum: { auto_tie_breaker: 1 } } }, [3, 4]],
    ] satisfies [string, ClusterOptions, NodeId[]][]) {
      it(`loses quorum first if its last join declares ${what} failed, and its own ring never forms`, async () => {
        for (let seed = 1; seed <= 4; seed++) {
          const trial = await new Watched({ ...options, seed, ...wiring }).form(seed / 17);
          const { world, token } = trial;
          const { network, ids } = world;
          for (const to of out) for (const from of ids) if (!out.includes(from)) network.cutOneWay(from, to);
          const commits = (id: NodeId): boolean => world.node(id).state === 'commit';
          await world.run(1.5 * token);
          assert.ok(await world.runUntil(() => out.every(commits), token));
          for (const id of out) network.mute(id);
          await trial.goesOnWithout(out, `seed ${seed}`);
        }
      });
    }

    // knet sends nothing on a link from which it receives nothing.
    if (transport !== 'knet')
      it('delays the members that it declares failed only until it has a ring of its own', async () => {
        for (const id of [1, 2, 3]) {
          const trial = await new Watched({ nodes: 3, ...wiring }).form();
          const { world } = trial;
          world.network.deafen(id);
          assert.ok(await world.runUntil(() => trial.losses([id]) > 0));
          const isWithout = (members: readonly NodeId[] = [id]): boolean => !members.includes(id);
          assert.ok(await world.runUntil(() => world.nodes.some(({ view }) => isWithout(view?.members)), 20));
        }
      });

    for (const [nodes, out, unreached] of [
      [3, 3, [2]],
      [5, 5, [1, 4]],
      [5, 5, [1]],
    ] as const) {
      const withBrokenLinks = async (): Promise<Watched> => {
        const trial = await new Watched({ nodes, ...wiring }).form();
        for (const id of unreached) trial.world.network.cut(out, id);
        return trial;
      };
      const what = `node ${out} of ${nodes}, which does not reach ${unreached.join(' and ')}`;

      it(`loses quorum first if its other links break just before its exclusion: ${what}`, async () => {
        const rehearsal = await withBrokenLinks();
        const start = rehearsal.world.now;
        assert.ok(await rehearsal.world.runUntil(() => rehearsal.losses([out]) > 0));
        const excludedAfter = rehearsal.world.now - start;
        // It has answered, so nobody waits for its timeout.
        await rehearsal.goesOnWithout([out], 'with its other links', 0.05);

        for (const before of [5, 30, 100, 300, 1000]) {
          const trial = await withBrokenLinks();
          await trial.world.run(excludedAfter - before);
          cuts['is unplugged']!(trial.world, out);
          await trial.goesOnWithout([out], `${before} ms before`, 2.5);
        }
      });
    }

    /** Each of these makes nodes 1 to 4 form a ring while node 5 is absent. */
    const changes: Record<string, (trial: Watched) => Promise<void> | void> = {
      'a member that was cut off returns': ({ world }) => world.partition([1, 2, 3, 4], [5]),
      'a member that was killed restarts': ({ world }) => world.kill(5),
      'a node from another ring has not installed it': async ({ world, token }) => {
        world.partition([1], [2, 3, 4], [5]);
        await world.run(3.5 * token);
        world.partition([1, 2, 3, 4], [5]);
      },
    };
    for (const [what, change] of Object.entries(changes)) {
      it(`loses quorum first if only some members have installed its last ring, and ${what}`, async () => {
        for (const victim of [2, 3, 4]) {
          for (const count of [1, 2, 3]) {
            const trial = await new Watched({ nodes: 5, ...wiring }).form();
            const { world, token } = trial;
            await change(trial);
            const installed = (): number =>
              world.nodes.filter(({ view }) => view?.members.length === 4).length;
            assert.ok(await world.runUntil(() => installed() >= count, 3 * token));
            // Node 5 returns, and begins a round long before the lost token would.
            world.partition(
              [victim],
              world.ids.filter((id) => id !== victim),
            );
            if (world.nodes.length < 5) world.start(5);
            await trial.goesOnWithout([victim], `node ${victim}, after ${count} installations`, 2.5);
          }
        }
      });
    }

    it('loses quorum first if its disk is too slow for a new ring', async () => {
      for (const cut of [cuts['cannot send']!, cuts['is unplugged']!]) {
        const trial = await new Watched({ nodes: 3, ...wiring }).form();
        trial.world.disk(2).latency = trial.token / 2;
        cut(trial.world, 2);
        await trial.goesOnWithout([2], 'node 2');
      }
    });

    it('loses quorum first if it misses the joins that declare it failed', async () => {
      const trial = await new Watched({ nodes: 3, ...wiring }).form();
      const { world, token } = trial;
      world.network.mute(3);
      await world.run(1.8 * token);
      world.network.losses.push({ rate: 1, kinds: ['join'], to: 3 });
      await trial.goesOnWithout([3], 'node 3');
    });

    it('loses quorum first if it misses them as the representative, which has proposed higher rings meanwhile', async () => {
      for (const after of [2.1, 2.13, 2.16, 2.19]) {
        const trial = await new Watched({ nodes: 3, ...wiring }).form();
        const { world, token } = trial;
        trial.talk(2);
        await world.run(100);
        world.network.mute(1);
        await world.run(after * token);
        world.network.losses.push({ rate: 1, kinds: ['join'], to: 1 });
        await trial.goesOnWithout([1], `node 1, after ${after}`);
      }
    });

    it('loses quorum first at the end of its lease if a recovery has failed meanwhile, which is no pause', async () => {
      const { world, token } = await new Watched({ nodes: 3, ...wiring }).form();
      const lost = (): boolean =>
        world.trace.events.some((e) => e.kind === 'quorum' && e.node === 2 && !e.quorate);
      world.network.losses.push({ rate: 1, kinds: ['token'] });
      assert.ok(await world.runUntil(() => world.node(2).state === 'recovery'));
      world.partition([2], [1, 3]);
      assert.ok(await world.runUntil(lost, 1.3 * token));
    });

    it('loses quorum first if it stops receiving, too, while the others gather', async () => {
      for (const id of [1, 3]) {
        for (const after of [1.1, 1.4, 1.8]) {
          const trial = await new Watched({ nodes: 3, ...wiring }).form();
          trial.world.network.mute(id);
          await trial.world.run(after * trial.token);
          trial.world.network.deafen(id);
          await trial.goesOnWithout([id], `node ${id}, after ${after}`);
        }
      }
    });

    it('loses quorum first if it is mute, and the joins of the others end as if they had got a commit token', async () => {
      const trial = await new Watched({ nodes: 3, ...wiring }).form();
      const { world } = trial;
      trial.talk(1);
      await world.run(100);
      world.network.mute(2);
      assert.ok(await world.runUntil(() => world.node(2).state === 'gather'));
      await world.run(190);
      world.network.deafen(2);
      await trial.goesOnWithout([2], 'node 2');
    });

    it('loses quorum first if only one of the others sends it a join', async () => {
      const trial = await new Watched({ nodes: 3, ...wiring }).form();
      const { world } = trial;
      world.network.mute(2);
      assert.ok(await world.runUntil(() => world.node(3).state === 'gather'));
      await world.run(1.19 * trial.token);
      world.network.cut(2, 3);
      await trial.goesOnWithout([2], 'node 2');
    });

    it('loses quorum first if the only one that it receives from commits before its delayed join is sent', async () => {
      for (let seed = 1; seed <= 8; seed++) {
        for (const after of [20, 4300]) {
          const config = { totem: { send_join: 20 } };
          const trial = await new Watched({ nodes: 3, seed, config, ...wiring }).form();
          const { world } = trial;
          world.network.mute(1);
          assert.ok(await world.runUntil(() => world.node(1).state === 'commit'));
          await world.run(after);
          world.network.cut(1, 3);
          await trial.goesOnWithout([1], `seed ${seed}, after ${after} ms`);
        }
      }
    });

    it('loses quorum first if it receives from only one of the others, and misses the join that declares it failed', async () => {
      for (const id of [1, 2, 3]) {
        for (const unheard of [1, 2, 3].filter((other) => other !== id)) {
          const trial = await new Watched({ nodes: 3, ...wiring }).form();
          const { world } = trial;
          trial.talk(unheard);
          await world.run(100);
          world.network.mute(id);
          await world.run(trial.token + 100);
          world.network.cut(id, unheard);
          await world.run(1.2 * trial.token - 150);
          world.network.losses.push({ rate: 1, kinds: ['join'], to: id });
          await trial.goesOnWithout([id], `node ${id}, deaf to ${unheard}`);
        }
      }
    });

    it('loses quorum first with a tie-breaker, and with dynamic voting', async () => {
      for (const quorum of [{ auto_tie_breaker: 1 }, { provider: 'corosync_ykd' }]) {
        for (const cut of [cuts['cannot send']!, cuts['is unplugged']!]) {
          const trial = await new Watched({ nodes: 2, config: { quorum }, ...wiring }).form();
          cut(trial.world, 2);
          await trial.goesOnWithout([2], JSON.stringify(quorum));
        }
      }
    });
  });

  describe(`quorum over ${transport ?? 'broadcasts'}`, function () {
    this.timeout(300_000);

    const survived: Record<string, (world: SimulatedCluster, token: number) => Promise<void> | void> = {
      'a crash': (world) => world.crash(5),
      'a second crash just before the first one is noticed': async (world, token) => {
        world.crash(5);
        await world.run(2 * token);
        world.crash(4);
      },
      'a crash while the other survivors are too busy to send joins for a second': async (world, token) => {
        world.crash(5);
        await world.run(1.9 * token);
        for (const id of [3, 4]) world.node(id).process.pause(1000);
      },
      'the return of a crashed node while a pause delays the ring without it': async (world, token) => {
        world.crash(5);
        assert.ok(await world.runUntil(() => world.node(4).state === 'commit'));
        world.node(1).process.pause(token / 4);
        await world.run(token / 8);
        world.start(5);
      },
      'a broken connection on the way of the token': (world) => world.network.cutOneWay(4, 5),
      'the restart of the majority, one after the other': async (world) => {
        for (const id of [3, 4, 5]) {
          world.restart(id);
          await world.run(20);
        }
      },
      'an outage of the whole network for 1.5 token timeouts': async (world, token) => {
        world.partition();
        await world.run(1.5 * token);
        world.heal();
      },
      'a long pause of all nodes, which resume one after the other': (world, token) => {
        for (const { id, process } of world.nodes) process.pause((5 + id / 5) * token);
      },
    };
    for (const [what, fault] of Object.entries(survived)) {
      it(`survives ${what}`, async () => {
        const trial = await new Watched({ nodes: 5, ...wiring }).form();
        await fault(trial.world, trial.token);
        await trial.world.run(9 * trial.token);
        const { nodes } = trial.world;
        assert.ok(
          nodes.every(({ view, synchronised }) => synchronised && view?.members.length === nodes.length),
        );
        assert.equal(trial.losses(nodes.filter(({ life }) => life === 1).map(({ id }) => id)), 0);
      });
    }

    it('survives a pause of all nodes that ends at any time around the end of their leases', async () => {
      for (let percent = 150; percent <= 230; percent += 2) {
        const trial = await new Watched({ nodes: 3, ...wiring }).form();
        const { world, token } = trial;
        for (const { id, process } of world.nodes) process.pause((percent / 100) * token + 50 * id);
        await world.run(5 * token);
        assert.equal(trial.losses(world.ids), 0, `${percent} % of the token timeout`);
      }
    });

    it('is lost with one event, which has the new ring, when the network splits', async () => {
      const trial = await new Watched({ nodes: 5, ...wiring }).form();
      const { world } = trial;
      const since = world.trace.events.length;
      world.partition([1, 2], [3, 4, 5]);
      await world.run(4 * trial.token);
      const told = world.trace.events
        .slice(since)
        .flatMap((e) => (e.kind === 'quorum' && e.node === 2 ? [[e.quorate, e.members]] : []));
      assert.deepEqual(told, [[false, [1, 2]]]);
    });
  });
}
