import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { projectAround, type PluginPlan } from '../../dist/index.js';
import { readConfiguration } from '@coterie/config';
import { threeNodes, totem } from '../../../config/dist-test/files.js';

describe('what a daemon reads at its place', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coterie-place-'));
  after(() => rmSync(folder, { recursive: true }));

  it('is the project around a folder, or the one with this package', () => {
    const project = join(folder, 'project');
    mkdirSync(join(project, 'deep'), { recursive: true });
    writeFileSync(join(project, 'package.json'), '{}');
    assert.equal(projectAround(join(project, 'deep')), project);
    assert.equal(projectAround(folder), resolve(import.meta.dirname, '../../../..'));
  });

  it('includes what links in uidgid.d lead to', async () => {
    const place = { config: join(folder, 'corosync.conf'), project: folder, node: '1' };
    const plan = { found: [{ manifest: { name: 'udpu', transports: ['udpu'] } }] } as unknown as PluginPlan;
    writeFileSync(place.config, totem + threeNodes);
    mkdirSync(join(folder, 'uidgid.d', 'folder'), { recursive: true });
    writeFileSync(join(folder, 'shared'), 'uidgid {\nuid: 77\n}\n');
    symlinkSync('../shared', join(folder, 'uidgid.d', 'link'));
    symlinkSync('../nothing', join(folder, 'uidgid.d', 'dangling'));
    const { configuration, problems } = await readConfiguration(place, plan);
    assert.deepEqual(problems, []);
    assert.ok(configuration?.keys.has('uidgid.config.uid.77'));
  });

  it('includes the key of the cluster, and whether others may read it', async () => {
    const keyfile = join(folder, 'authkey');
    const config = join(folder, 'sealed.conf');
    const place = { config, project: folder, node: '1' };
    const plan = { found: [{ manifest: { name: 'knet', transports: ['knet'] } }] } as unknown as PluginPlan;
    const read = async () => {
      const { configuration, problems } = await readConfiguration(place, plan);
      return [configuration?.key?.copy().length, ...problems.map(({ code }) => code)];
    };
    writeFileSync(config, `totem {\nversion: 2\nsecauth: on\nkeyfile: ${keyfile}\n}\n${threeNodes}`, {
      mode: 0o600,
    });
    assert.deepEqual(await read(), [undefined, 'COTERIE_E_CONFIG_KEY']);
    writeFileSync(keyfile, Buffer.alloc(5000, 7), { mode: 0o600 });
    assert.deepEqual(await read(), [4096]);
    chmodSync(keyfile, 0o644);
    chmodSync(folder, 0o755);
    assert.deepEqual(await read(), [4096, 'COTERIE_W_CONFIG_KEY_EXPOSED']);
    rmSync(keyfile);
    mkdirSync(keyfile);
    assert.deepEqual(await read(), [undefined, 'COTERIE_E_CONFIG_KEY']);
  });

  it('is read as Latin-1 where it is not UTF-8', async () => {
    const place = { config: join(folder, 'old.conf'), project: folder, node: '1' };
    const plan = { found: [{ manifest: { name: 'udpu', transports: ['udpu'] } }] } as unknown as PluginPlan;
    writeFileSync(place.config, (totem + threeNodes).replace('wire', 'Köln'), 'latin1');
    const { configuration, problems } = await readConfiguration(place, plan);
    assert.equal(configuration?.clusterName, 'Köln');
    assert.deepEqual(
      problems.map(({ code, line }) => [code, line]),
      [['COTERIE_W_CONFIG_ENCODING', 4]],
    );
  });

  it('keeps the cluster name that 0.1.10 has stored if only a comment is in Latin-1, and warns of it', async () => {
    const place = { config: join(folder, 'mixed.conf'), project: folder, node: '1' };
    const plan = { found: [{ manifest: { name: 'udpu', transports: ['udpu'] } }] } as unknown as PluginPlan;
    const settings = Buffer.from((totem + threeNodes).replace('wire', 'Köln'));
    writeFileSync(place.config, Buffer.concat([settings, Buffer.from('\n# Schlüssel\n', 'latin1')]));
    const { configuration, problems } = await readConfiguration(place, plan);
    assert.equal(configuration?.clusterName, 'KÃ¶ln');
    assert.deepEqual(
      problems.map(({ code, line }) => [code, line]),
      [['COTERIE_W_CONFIG_ENCODING', 4]],
    );
    assert.match(problems[0]!.message, /the file is not in UTF-8, so this line was read as Latin-1/);
  });
});
