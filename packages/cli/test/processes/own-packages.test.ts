import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { validateManifest } from '@coterie/sdk/manifest';
import { temporaryFolder } from '@coterie/test-support';
import { Coterie } from '../coterie.js';

const PARTS = `
import { definePlugin, provide, ServiceEngine, token } from '${import.meta.resolve('@coterie/sdk')}';
import { defineEngine } from '${import.meta.resolve('@coterie/sdk/define')}';
const provides = [provide(token('tax/Tax'), { useValue: 1 })];
const prices = defineEngine({ name: 'prices', service: 3000, durable: false, tables: {}, commands: {} });
class Audit {}
ServiceEngine({ name: 'audit', service: 3001 })(Audit);`;

describe("In an author's package", function () {
  this.timeout(120_000);
  const wire = { min: 2, max: 3 };
  const coterie = {
    manifest: 1,
    kind: 'service',
    name: 'tax',
    entry: './plugin.js',
    sdk: '^0.1.0',
    config: './own.json',
  };
  let folder: string;

  beforeEach(() => void (folder = temporaryFolder('coterie-author-')));
  afterEach(() => rmSync(folder, { recursive: true }));

  async function run(manifest: object, ...args: string[]): Promise<string> {
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module', coterie: manifest }));
    const command = new Coterie(args, folder);
    return `${await command.code()} ${command.err}`;
  }

  function generate(parts: string, manifest: object): Promise<string> {
    writeFileSync(join(folder, 'plugin.js'), `${PARTS}\nexport const plugin = definePlugin(${parts});`);
    return run(manifest, 'generate', 'manifest');
  }

  it('"generate manifest" lists the engines beside a service, and keeps what the code does not say', async () => {
    const before = { ...coterie, service: { number: 3001, wire } };
    assert.equal(await generate('{ provides, engines: [prices.engine, Audit] }', before), '0 ');
    const after = (JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { coterie: unknown })
      .coterie;
    const services = [
      { name: 'prices', number: 3000, wire: { min: 1, max: 1 } },
      { name: 'audit', number: 3001, wire },
    ];
    assert.deepEqual(after, { ...coterie, kind: 'engine', services });
    assert.ok('manifest' in validateManifest(after));
  });

  it('"generate manifest" keeps a mark "x-secret" that the engine lacks, and says what to do', async () => {
    const marked = { type: 'object', properties: { token: { type: 'string', 'x-secret': true } } };
    const file = join(folder, 'config.schema.json');
    const manifest = { ...coterie, config: './config.schema.json' };
    const shop = (secrets: string): string =>
      `defineEngine({ name: 'shop', service: 3002, tables: {}, settings: { token: '' }, secrets: [${secrets}], commands: {} })`;
    const generateFrom = (plugin: string): Promise<string> => {
      writeFileSync(join(folder, 'plugin.js'), `${PARTS}\nexport const plugin = ${plugin};`);
      return run(manifest, 'generate', 'manifest');
    };
    for (const [plugin, schema] of [
      [shop(''), marked],
      [`definePlugin({ engines: [${shop('')}.engine] })`, { $defs: { 'section:shop': marked } }],
    ] as const) {
      writeFileSync(file, JSON.stringify(schema));
      assert.match(await generateFrom(plugin), /^[1-9].*marks token with "x-secret"/s);
      assert.deepEqual(JSON.parse(readFileSync(file, 'utf8')), schema);
    }
    writeFileSync(file, JSON.stringify(marked));
    assert.equal(await generateFrom(shop("'token'")), '0 ');
  });

  it('"generate manifest" refuses a plugin without an engine', async () =>
    assert.match(await generate('{ provides }', coterie), /does not export a "plugin" with an engine/));

  it('"plugins add" says that a tarball does not exist', async () => {
    for (const given of ['./stock-0.1.0.tgz', 'stock-0.1.0.tgz', `file:${folder}/stock-0.1.0.tgz`])
      assert.match(
        await run({ plugins: 'dependencies' }, 'plugins', 'add', given),
        /^1 .*stock-0.1.0.tgz does not exist/,
      );
  });
});
