import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, rotate, temporaryFolder, until } from '@coterie/test-support';
import { type Typed, Walkthrough } from '@coterie/test-support/manual/walkthrough';
import { LocalRegistry } from '@coterie/test-support/projects/registry';
import { releaseTarball } from '@coterie/test-support/projects/release-tarball';
import { Release } from '../release.js';

const INSTALLATIONS: Record<string, () => string> = {
  'the tarball': () => `npm install '${releaseTarball()}'`,
  'a clone': () => `mkdir -p node_modules/.bin; ln -s '${ROOT}/bin/coterie.js' node_modules/.bin/coterie`,
};

for (const source of rotate('the source of Coterie', ['a registry', ...Object.keys(INSTALLATIONS)]))
  describe(`The guide "Write an engine for operators", with Coterie from ${source}`, function () {
    this.timeout(900_000);
    if (source === 'a registry') fromRegistry();
    else withoutRegistry(INSTALLATIONS[source]!);
  });

function fromRegistry(): void {
  let release: Release;
  let walkthrough: Walkthrough | undefined;
  let typed: readonly Typed[];

  const printed = (command: string): string =>
    typed.find(({ commands }) => commands.includes(command))!.output;
  const inDaemon = (commands: string): Promise<string> =>
    release.type(join(release.empty, 'my-daemon'), commands);

  before(async () => {
    release = await Release.publish();
    await release.type(release.empty, 'npm install coterie');
    walkthrough = new Walkthrough(
      join(ROOT, 'docs/building/operators.md'),
      release.empty,
      release.environment,
    );
    typed = await walkthrough.walk();
  });

  after(async () => {
    await walkthrough?.end();
    release?.remove();
  });

  it('leads to an engine that passes its tests, and to a daemon that has it', () => {
    assert.match(printed('npm pack'), /one vote must be spare[^]*reboots as an engine[^]* passing \(/);
    assert.doesNotMatch(printed('npm pack'), /\d (failing|pending)/);
    assert.match(printed('plugins --installed'), /^reboots +engine +0\.1\.0 +reboots /m);
  });

  it('permits one reboot among three nodes, and the next one after "done"', () => {
    assert.match(
      printed('request 1 --node 1'),
      /^Node 1 may reboot\.\nNode 2 must not reboot: 1 of the 2 required votes would remain\.\nexit code 1\n$/,
    );
    assert.equal(printed('done 1'), 'true\nNode 2 may reboot.\ntrue\n');
  });

  it('announces the permitted reboots to a process group', async () => {
    await until(
      () => /node 1 may reboot[^]*node 2 may reboot/.test(printed('cpg listen')),
      () => `two announcements in:\n${printed('cpg listen')}`,
    );
    assert.doesNotMatch(printed('cpg listen'), /node 3 may reboot/);
  });

  it('refuses reboots only while they are frozen', async () => {
    assert.match(printed('freeze true'), /Node 3 must not reboot: reboots are frozen\.\nexit code 1\n/);
    assert.match(await inDaemon('npx coterie reboots request 3'), /^Node 3 may reboot/);
    await inDaemon('npx coterie call reboots done 3');
  });

  it('does not count the vote of a node that has left the ring', async () => {
    // `coterie dev` would restart a node that has ended, so this one is paused.
    const pid = Number(/node 3 .* process (\d+)/.exec(printed('coterie dev'))![1]);
    const seen = printed('coterie dev').length;
    process.kill(pid, 'SIGSTOP');
    try {
      await until(
        () => /node 1 sees ring \S+ of 1 2, quorate/.test(printed('coterie dev').slice(seen)),
        () => `a ring of two nodes in:\n${printed('coterie dev')}`,
        120_000,
      );
      assert.match(await inDaemon('! npx coterie reboots request 3 --node 1'), /it is not in the ring/);
      assert.match(await inDaemon('! npx coterie reboots request 1 --node 1'), /1 of the 2 required votes/);
    } finally {
      process.kill(pid, 'SIGCONT');
    }
  });

  it('reads spare_votes from the corosync.conf of the daemon', async () => {
    await walkthrough!.end();
    await inDaemon("sed -i 's/spare_votes: 0/spare_votes: 1/' corosync.conf");
    const page = join(release.folder, 'again.md');
    writeFileSync(page, '```sh\nnpx coterie dev --no-demo\n```\n');
    walkthrough = new Walkthrough(page, join(release.empty, 'my-daemon'), release.environment);
    await walkthrough.walk();
    assert.match(await inDaemon('! npx coterie reboots request 1'), /2 of the 3 required votes/);
  });
}

/** These projects get Coterie from their folder vendor/, and must never ask a registry for it. */
function withoutRegistry(installation: () => string): void {
  it('works without a registry that has Coterie', async () => {
    const folder = temporaryFolder('coterie-operators-');
    const empty = join(folder, 'empty');
    const registry = await new LocalRegistry(folder).start();
    const walkthrough = new Walkthrough(
      join(ROOT, 'docs/building/operators.md'),
      empty,
      registry.environment,
    );
    try {
      mkdirSync(empty);
      await registry.type(empty, installation());
      const typed = await walkthrough.walk();
      assert.match(typed.map(({ output }) => output).join(''), /^Node 1 may reboot\.$/m);
    } finally {
      await walkthrough.end();
      registry.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  });
}
