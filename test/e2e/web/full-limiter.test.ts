import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPorts, ROOT, temporaryFolder, until } from '@coterie/test-support';
import { RunningProgram } from '@coterie/test-support/members/running-program';
import { releasedProject } from '@coterie/test-support/projects/released';
import type { ReplicaOptions, Requests } from './limiter-replica.js';

const REPLICAS = [0, 1, 2];
/** The engine's limit is then 10.5 MiB, and the rate limits get a tenth of it. */
const SMALL_HEAP = { NODE_OPTIONS: '--max-old-space-size=64' };
const BUDGET = 1.05 * 2 ** 20;
const ANSWER = /^answer /;

describe('Replicas whose limiter is full', function () {
  this.timeout(900_000);
  const programs: RunningProgram[] = [];
  let folder: string;
  let peers: string[];

  beforeEach(async () => {
    folder = temporaryFolder('coterie-full-limiter-');
    peers = (await freeUdpPorts(REPLICAS.length)).map((port) => `127.0.0.1:${port}`);
  });
  afterEach(async () => {
    await kill(REPLICAS);
    rmSync(folder, { recursive: true });
  });

  async function kill(indexes: readonly number[]): Promise<void> {
    for (const index of indexes) programs[index]?.kill();
    for (const index of indexes) await programs[index]?.ended();
  }

  async function restart(indexes: readonly number[], checkout: string): Promise<void> {
    await kill(indexes);
    for (const index of indexes) {
      const options: ReplicaOptions = { index, peers, checkout, folder: join(folder, `${index}`) };
      const file = join(import.meta.dirname, 'limiter-replica.js');
      programs[index] = new RunningProgram(file, [JSON.stringify(options)], SMALL_HEAP);
    }
    for (const index of indexes) await programs[index]!.says(/^ready$/);
  }

  async function ask<N extends keyof Requests>(
    index: number,
    name: N,
    ...args: Parameters<Requests[N]>
  ): Promise<Awaited<ReturnType<Requests[N]>>> {
    const program = programs[index]!;
    const { length } = program.lines(ANSWER);
    program.type(JSON.stringify([name, ...args]));
    await program.says(ANSWER, length + 1);
    return JSON.parse(program.lines(ANSWER)[length]!.replace(ANSWER, ''));
  }

  /** Sends one hit of a key through each replica, and returns the counts. */
  async function hitAll(key: string): Promise<number[]> {
    const counts = [];
    for (const index of REPLICAS) counts.push(await ask(index, 'hit', 'login', key));
    return counts;
  }

  /** Sends 280 new keys at a time, until the condition holds. */
  function flood(prefixes: number, isDone: (round: number) => boolean): Promise<void> {
    let round = 0;
    const send = async (): Promise<boolean> => {
      await ask(0, 'flood', `${prefixes} ${round++} `, prefixes, 280);
      return isDone(round);
    };
    return until(send, 'the end of the flood', 600_000);
  }

  it('count each hit once in a ring with the previous release, keep its stored counts, and bound all prefixes together', async () => {
    const release = await releasedProject();
    await restart(REPLICAS, release);
    await ask(0, 'logIn', 'ann');
    await flood(1, () => programs[0]!.lines(/budget of the rate limits is full/).length > 0);
    assert.deepEqual(await hitAll('ann'), [1, 2, 3]);

    await restart([0], ROOT);
    assert.deepEqual(
      [await hitAll('ann'), await hitAll('bob')],
      [
        [4, 5, 6],
        [1, 2, 3],
      ],
    );

    await restart(REPLICAS, ROOT);
    assert.deepEqual(
      [await hitAll('ann'), await hitAll('bob')],
      [
        [7, 8, 9],
        [4, 5, 6],
      ],
    );
    const before = await ask(0, 'bytes');
    await flood(14, (round) => round === 15);
    const bytes = await ask(0, 'bytes');
    assert.ok(bytes > before && bytes <= BUDGET, `${before} bytes, and then ${bytes}`);
    await ask(1, 'logIn', 'bob');
    assert.deepEqual(await hitAll('ann'), [10, 11, 12]);

    await restart([0], release);
    assert.deepEqual(await hitAll('eve'), [1, 2, 3]);
    for (const user of ['ann', 'bob']) assert.equal(await ask(0, 'isLoggedIn', user), true);
  });
});
