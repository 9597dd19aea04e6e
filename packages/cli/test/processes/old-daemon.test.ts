import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join as path } from 'node:path';
import { join } from '@coterie/member';
import { Database, value } from '@coterie/sdk';
import { defineEngine } from '@coterie/sdk/define';
import { freeUdpPort, temporaryFolder } from '@coterie/test-support';
import { Coterie } from '../coterie.js';

/** A plugin whose command `unknown` sends a request that the engine confdb does not have. */
const PROJECT = {
  'package.json': JSON.stringify({ dependencies: { later: '1.0.0' } }),
  'node_modules/later/package.json': JSON.stringify({
    ...{ name: 'later', version: '1.0.0', type: 'module' },
    coterie: {
      ...{ manifest: 1, kind: 'engine', name: 'later', sdk: '^0.1.0', service: { number: 2000 } },
      ...{ entry: './plugin.js', commands: './commands' },
    },
  }),
  'node_modules/later/plugin.js': '',
  'node_modules/later/commands/unknown.js': `import { DaemonCommand } from '${import.meta.resolve('@coterie/cli-kit')}';
    import { empty } from '${import.meta.resolve('@coterie/sdk')}';
    import { connect } from '${import.meta.resolve('@coterie/sdk/client')}';
    export default class extends DaemonCommand {
      async run() {
        const connection = await connect({ service: 0, runDir: this.runDir((await this.parse()).flags) });
        await connection.call(99, empty, undefined, empty).finally(() => connection.close());
      }
    }`,
};

const impostor = defineEngine({
  name: 'impostor',
  tables: {},
  inject: { database: Database },
  commands: {
    claim: ({ database }, release: string): void =>
      void database.set('runtime.ring.version', value.string(release)),
  },
});

describe('A command whose request the daemon does not know', function () {
  this.timeout(120_000);
  let project: string;

  before(() => {
    project = temporaryFolder('coterie-old-daemon-');
    for (const [file, text] of Object.entries(PROJECT)) {
      mkdirSync(dirname(path(project, file)), { recursive: true });
      writeFileSync(path(project, file), text);
    }
  });
  after(() => rmSync(project, { recursive: true }));

  it("names the daemon's release only if that is too old", async () => {
    const runDir = path(project, 'run');
    const members = [`127.0.0.1:${await freeUdpPort()}`];
    const options = { cluster: 'old', members, runDir, engines: [impostor], thread: 'program' } as const;
    await using member = await join({ ...options, key: false, folder: false, log: () => undefined });
    await member.ready;
    const lines = async (): Promise<string[]> => {
      const command = new Coterie(['unknown', '--run-dir', runDir], project);
      assert.equal(await command.code(), 1);
      assert.match(command.err, /CS_ERR_INVALID_PARAM/);
      return command.err.trimEnd().split('\n').slice(1);
    };
    assert.deepEqual(await lines(), []);
    await member.use(impostor).claim('0.1.9');
    assert.match(
      (await lines()).join('\n'),
      /^The daemon runs Coterie 0\.1\.9, .* upgrade the daemon to [\d.]+$/,
    );
  });
});
