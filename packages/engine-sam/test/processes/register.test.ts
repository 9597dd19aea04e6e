import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { value } from '@coterie/sdk';
import { isAlive, until } from '@coterie/test-support';
import { SamClient } from '../../dist/client/index.js';
import { Coteried } from '../coteried.js';

const program = join(import.meta.dirname, '../programs', 'registered.js');

/** A program that has registered: its supervisor, and the output of all its instances. */
class Registered implements AsyncDisposable {
  readonly lines: string[] = [];
  readonly child;
  private readonly closed;

  constructor(...args: string[]) {
    this.child = spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
    this.closed = once(this.child, 'close');
    let rest = '';
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      this.lines.push(...lines);
    });
  }

  async code(): Promise<unknown> {
    return (await this.closed)[0];
  }

  says(pattern: RegExp): Promise<void> {
    return until(
      () => this.lines.some((line) => pattern.test(line)),
      () => `${pattern}\n${this.lines.join('\n')}`,
    );
  }

  /** The supervised process. */
  async pid(): Promise<number> {
    await this.says(/started/);
    return Number(this.lines.at(-1)!.split(' ').at(-1));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.child.kill('SIGTERM');
    await this.closed;
  }
}

describe('a Node program that registers', function () {
  this.timeout(60_000);
  let daemon: Coteried;

  before(async () => {
    daemon = await Coteried.start('quorum {\nprovider: corosync_votequorum\nexpected_votes: 1\n}\n');
  });
  after(() => daemon[Symbol.asyncDispose]());

  const entry = async (supervisor: Registered) => {
    await using client = await SamClient.connect({ runDir: daemon.runDir });
    return (await client.list()).find(({ id }) => id === `${supervisor.child.pid}`);
  };

  it('is restarted with its data if it ends before `stop`, and its exit code is passed on', async () => {
    const sam = new Registered('data', daemon.runDir);
    assert.equal(await sam.code(), 7);
    assert.deepEqual(sam.lines, ['1 nothing', '2 from 1', '3 from 2']);
    assert.equal(await entry(sam), undefined);
  });

  it('can end before `start`', async () => {
    const sam = new Registered('end-before-start', daemon.runDir);
    assert.equal(await sam.code(), 5);
    assert.equal(await entry(sam), undefined);
  });

  it('is ended if it is silent', async () => {
    const sam = new Registered('beat', daemon.runDir);
    assert.equal(await sam.code(), 0);
    assert.deepEqual(sam.lines, ['1 silent']);
  });

  it('gets the signal that it has chosen, and is then killed, if its check fails', async () => {
    const sam = new Registered('ill', daemon.runDir);
    assert.equal(await sam.code(), 0);
    assert.ok(sam.lines.includes('1 warned'), sam.lines.join());
    assert.equal(sam.lines.at(-1), '2 check 5');
  });

  it('is killed if its event loop is blocked', async () => {
    const sam = new Registered('stuck', daemon.runDir);
    assert.equal(await sam.code(), 0);
    assert.deepEqual(sam.lines, ['1 stuck']);
  });

  it('is not restarted after it has marked itself as failed', async () => {
    const sam = new Registered('mark', daemon.runDir);
    assert.equal(await sam.code(), 1);
    const { state, recovery, supervisor, name, reason } = (await entry(sam))!;
    assert.deepEqual([state, recovery, supervisor, name], ['failed', 'restart', 'client', 'registered.js']);
    assert.equal(reason, 'it reported a failure');
    await using client = await SamClient.connect({ runDir: daemon.runDir });
    await client.stop(`${sam.child.pid}`);
    assert.equal(await entry(sam), undefined);
  });

  it('is not restarted with the policy quit', async () => {
    await using sam = new Registered('stay', daemon.runDir, 'quit');
    const pid = await sam.pid();
    await until(async () => (await entry(sam))?.pid === pid, 'the record');
    process.kill(pid, 'SIGKILL');
    assert.equal(await sam.code(), 1);
    assert.equal((await entry(sam))?.state, 'failed');
  });

  it('ends with its supervisor, whether that is asked to end or killed', async () => {
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      const sam = new Registered('stay', daemon.runDir);
      const pid = await sam.pid();
      sam.child.kill(signal);
      await sam.code();
      await until(() => !isAlive(pid), 'the end of the program');
    }
  });

  it('can be the one in the manual', async () => {
    const page = readFileSync(join(import.meta.dirname, '../../../../docs/reference/engine-sam.md'), 'utf8');
    const [, example] = /```ts\n([^]*?)```/.exec(page)!;
    const file = join(import.meta.dirname, '../programs', 'readme-example.js');
    writeFileSync(file, example!.replace("'coterie'", "'@coterie/engine-sam/client'"));
    const env = { ...process.env, COTERIE_RUN_DIR: daemon.runDir };
    const { stdout } = await promisify(execFile)(process.execPath, [file], { env });
    assert.equal(stdout, 'instance 1 undefined\n');
  });

  it('starts once there is quorum, and is ended when quorum is lost', async () => {
    await using database = await ConfdbClient.connect({ runDir: daemon.runDir });
    // One vote is enough for one node, but not for three.
    const expect = (votes: number) => database.set('quorum.expected_votes', value.u32(votes));
    await expect(3);
    await using sam = new Registered('stay', daemon.runDir, 'quorum');
    await until(async () => (await entry(sam))?.state === 'waiting for quorum', 'the wait');
    assert.deepEqual(sam.lines, []);
    await expect(1);
    const first = await sam.pid();
    await expect(3);
    await until(() => !isAlive(first), 'the end');
    await expect(1);
    await sam.says(/^2 started/);
  });
});
