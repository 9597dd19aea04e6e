import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeEngine, use } from '@coterie/sdk/define';
import { freeUdpPort } from '@coterie/test-support';
import { startRing } from '@coterie/test-support/cluster/with-ring';
import { joining, MemberProject, onPorts } from '@coterie/test-support/members/member-program';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { releasedProject } from '@coterie/test-support/projects/released';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { writePlugin } from './small-plugins.js';

/** 0.1.8, the last release whose `coterie generate manifest` wrote no schema for such a package. */
const RELEASE = 'ba6a653d';

interface Shape {
  readonly name: string;
  readonly engines: readonly string[];
  /** Whether the package brings its own copy of the released SDK, as a linked folder does. */
  readonly hasOwnSdk: boolean;
  readonly hasSettings?: boolean;
}

const SHAPES: readonly Shape[] = [
  { name: 'peer', engines: ['peer'], hasOwnSdk: false },
  { name: 'linked', engines: ['linked'], hasOwnSdk: true },
  { name: 'suite', engines: ['left', 'right'], hasOwnSdk: true },
  { name: 'plain', engines: ['plain'], hasOwnSdk: true, hasSettings: false },
];
const OUTDATED = SHAPES.filter(({ hasSettings = true }) => hasSettings);
/** Operators could not tell whether an engine reads its own section or that of its plugin. */
const SECTIONS = [...new Set(OUTDATED.flatMap(({ name, engines }) => [name, ...engines]))];

function codeOf({ name, engines, hasSettings = true }: Shape): string {
  const definitions = engines.map(
    (engine) => `define.defineEngine({
      name: '${engine}', tables: {}, commands: {}, inject: { tax: Tax },
      ${hasSettings ? "settings: { limit: 1, password: '' }, secrets: ['password']," : ''}
      queries: { limit: ({ settings }) => settings.limit },
    }).engine`,
  );
  return `const Tax = sdk.token('${name}/Tax');
    export const plugin = sdk.definePlugin({
      engines: [${definitions.join()}],
      provides: [sdk.provide(Tax, { useValue: { percent: 20 } })],
    });`;
}

describe('A package of engines and a service that was built with an earlier release', function () {
  this.timeout(600_000);
  let workshop: Workshop;
  let released: string;

  function linkSdk(folder: string): void {
    mkdirSync(join(folder, 'node_modules/@coterie'), { recursive: true });
    symlinkSync(realpathSync(join(released, 'packages/sdk')), join(folder, 'node_modules/@coterie/sdk'));
  }

  function installIn(folder: string): string {
    const project = new DaemonFolder(folder);
    for (const { name, hasOwnSdk } of SHAPES) {
      const installed = project.install(join(workshop.folder, name));
      if (hasOwnSdk) linkSdk(installed);
    }
    return folder;
  }

  function assertProtected(tree: string, log: string): void {
    assert.deepEqual((tree + log).match(/hunter-\w+/g), null);
    assert.equal(tree.match(/ limit .*= 7$/gm)?.length, SECTIONS.length);
    const warnings = log.split('\n').filter((line) => /update.*SDK.*coterie generate manifest/.test(line));
    const warned = SHAPES.filter(({ name }) => warnings.some((line) => line.includes(`${name}:`)));
    assert.deepEqual(warned, OUTDATED, log);
  }

  before(async () => {
    released = await releasedProject(RELEASE);
    workshop = new Workshop();
    for (const shape of SHAPES) {
      const cwd = writePlugin(workshop.folder, { name: shape.name, code: codeOf(shape) });
      linkSdk(cwd);
      const command = [join(released, 'packages/cli/bin/coterie.js'), 'generate', 'manifest'];
      execFileSync(process.execPath, command, { cwd });
      assert.ok(!existsSync(join(cwd, 'config.schema.json')));
    }
  });
  after(() => workshop?.remove());

  it('hides its secrets in a daemon, gets its settings, and causes a warning', async () => {
    const folder = installIn(join(workshop.folder, 'daemon'));
    const sections = SECTIONS.map((name) => `${name} {\nlimit: 7\npassword: hunter-${name}\n}`);
    const ring = await startRing({ nodes: 1, project: () => folder, sections: () => sections.join('\n') });
    try {
      const { runDir } = ring.node(1);
      assertProtected(workshop.run(folder, 'coterie', 'db', 'tree', '--run-dir', runDir), ring.node(1).log());
      for (const name of OUTDATED.flatMap(({ engines }) => engines)) {
        await using client = use(await describeEngine({ name }, { runDir }), { runDir });
        assert.equal(await client.call('limit'), 7, name);
      }
    } finally {
      await ring.dispose(false);
    }
  });

  it('hides its secrets in a member, and causes a warning', async () => {
    const project = new MemberProject();
    try {
      const folder = installIn(join(project.folder, 'app'));
      const settings = Object.fromEntries(
        SECTIONS.map((name) => [name, { limit: 7, password: `hunter-${name}` }]),
      );
      const engines = SHAPES.map(({ name }) => name);
      writeFileSync(
        join(folder, 'main.mjs'),
        `import { join } from '@coterie/member';
        ${joining({ members: onPorts([await freeUdpPort()]), engines, settings })}
        console.log('joined');
        setInterval(() => undefined, 1000);`,
      );
      const program = project.run('env', '-C', folder, process.execPath, 'main.mjs');
      await program.says(/^joined/m);
      assertProtected((await project.coterie('db', 'tree')).said, program.said);
    } finally {
      await project.remove();
    }
  });
});
