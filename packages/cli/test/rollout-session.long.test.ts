import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { temporaryFolder } from '@coterie/test-support';
import { packStock } from '@coterie/test-support/projects/stock-plugin';
import { Channel, type Message } from '../dist/rollout/protocol.js';
import { Session, ssh } from '../dist/rollout/session.js';
import { tarballsOf } from '../dist/rollout/tarballs.js';
import { Coterie } from './coterie.js';

describe('One end of a session of "coterie rollout"', () => {
  const HEARTBEAT = '{"coterieRollout":1}\n';
  let input: PassThrough, output: PassThrough, received: Message[], channel: Channel;
  const beats = (count: number, each: () => void): Promise<unknown> =>
    new Promise((resolve) => output.on('data', () => (--count < 0 ? resolve('open') : each())));

  beforeEach(() => {
    [input, output, received] = [new PassThrough(), new PassThrough(), []];
    channel = new Channel(input, output, (message) => received.push(message), 6);
  });
  afterEach(() => channel.close());

  it('ends when the heartbeats stop', async () => {
    input.write(HEARTBEAT);
    assert.match(String(await Promise.race([channel.ended, beats(20, () => {})])), /nothing has arrived/);
  });

  it('stays open during a login, and while a long line is arriving', async () => {
    assert.equal(await Promise.race([channel.ended, beats(20, () => {})]), 'open');
    input.write(HEARTBEAT);
    assert.equal(await Promise.race([channel.ended, beats(20, () => input.write('x'))]), 'open');
  });

  it('ignores the output of a login script', async () => {
    input.end('Welcome\n7\nno line end{"coterieRollout":1,"note":"a"}\n');
    await channel.ended;
    assert.deepEqual(
      received.map(({ note }) => note),
      ['a'],
    );
  });

  it('carries out nothing of another version of the protocol', async () => {
    input.write('{"coterieRollout":2,"id":1,"request":"step"}\n');
    assert.match(String(await channel.ended), /another protocol/);
    assert.deepEqual(received, []);
  });
});

describe('The arguments of "coterie rollout"', () => {
  const { PATH } = process.env;
  let folder: string;
  const script = (path: string, text: string): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  };
  async function failureOf(project?: string): Promise<[string, boolean]> {
    const session = new Session('n1', ssh('n1', project));
    const message = await session.ask('look').then(String, (error: Error) => error.message);
    return [message, session.isUnreachable];
  }

  beforeEach(() => {
    folder = temporaryFolder('coterie-ssh-');
    script('bin/ssh', '[ "$1 $2 $3" = "-T -- n1" ] && exec sh -c "$4"');
    process.env['PATH'] = `${folder}/bin:/usr/bin:/bin`;
  });
  afterEach(() => {
    process.env['PATH'] = PATH;
    rmSync(folder, { recursive: true });
  });

  it('reach the command of a project or its workspace, whatever the name of the folder', async () => {
    const name = `it's "a" $(exit 1); \\ *`;
    script('bin/coterie', 'echo "of the system in $PWD" >&2');
    script(`${name}/node_modules/.bin/coterie`, 'echo "$1 in $PWD" >&2');
    mkdirSync(join(folder, name, 'shop'));
    for (const project of [join(folder, name), join(folder, name, 'shop')])
      assert.ok((await failureOf(project))[0].includes(`(rollout-node in ${project})`));
    assert.match((await failureOf())[0], /\(of the system in \/\)/);
    assert.doesNotMatch((await failureOf(join(folder, 'missing')))[0], /of the system/);
  });

  it('leave a host out only if ssh itself fails', async () => {
    script('bin/coterie', 'exit 127');
    assert.deepEqual(await failureOf().then(([text, skips]) => [/--project/.test(text), skips]), [
      true,
      false,
    ]);
    script('bin/ssh', 'echo "No route to host" >&2; exit 255');
    assert.deepEqual(await failureOf(), ['n1: ssh cannot log in (No route to host)', true]);
  });

  it('name each package once, as a tarball or as a name that npm fetches', () => {
    const tarball = packStock(folder, '1.0.0');
    const read = (plugins: string[], remove: string[] = []): string[] =>
      tarballsOf(plugins, { remove, ignoreScripts: false }).map(({ file }) => file);
    script('bin/npm', `[ "$4 $5" = "-- stock@1" ] && cp ${tarball} "\${2#*=}"`);
    assert.deepEqual([read([tarball]), read(['stock@1'])], [['stock-1.0.0.tgz'], ['stock-1.0.0.tgz']]);
    assert.throws(() => read(['stock@2']), /"npm pack stock@2" has failed/);
    assert.throws(() => read([tarball, packStock(folder, '2.0.0')]), /stock is named twice/);
    assert.throws(() => read([tarball], ['stock']), /stock is named twice/);
    assert.throws(() => read(['missing.tgz']), /missing\.tgz does not exist/);
    assert.throws(() => read([folder]), /is no tarball/);
    assert.throws(() => read(['@coterie/http']), /is part of Coterie/);
  });

  for (const [flag, pattern] of [
    [['--hosts=n1,-oProxyCommand=x'], /is no host name/],
    [['--hosts=n1;x'], /is no host name/],
    [['--hosts=n1', '--remove=--global'], /takes the name of a package/],
    [['--hosts=n1', '--project=/a\nb'], /takes the absolute path/],
  ] as const)
    it(`cannot be ${JSON.stringify(flag.at(-1))}`, async () => {
      const command = new Coterie(['rollout', ...flag], folder);
      assert.equal(await command.code(), 1);
      assert.match(command.err, pattern);
    });
});
