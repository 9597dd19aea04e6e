import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CsError, type Client, type StoreRecord } from '@coterie/sdk';
import { backup } from '@coterie/store-leveldb/client';
import { serveBackups, storeEngineOf, type Source } from './backup-source.js';
import { backupOf, temporaryFolders } from './folder.js';

describe('a backup', () => {
  const newFolder = temporaryFolders();
  const WHOLE = backupOf('rows', { a: '1' });
  let target: string;
  let file: string;

  beforeEach(() => {
    target = newFolder();
    file = join(target, 'file');
  });

  async function take(source?: Source, signal?: AbortSignal): Promise<Buffer> {
    await using server = await serveBackups(source);
    const bytes = await backup(file, { runDir: server.runDir, ...(signal && { signal }) });
    const written = readFileSync(file);
    assert.equal(bytes, written.length);
    return written;
  }

  async function isRefused(source: Source, message: RegExp): Promise<void> {
    await assert.rejects(take(source), { code: 'COTERIE_E_BACKUP', message });
    assert.deepEqual(readdirSync(target), []);
  }

  /** Returns a state folder that contains these stores. */
  function folderWith(...names: string[]): string {
    const folder = newFolder();
    for (const name of names) mkdirSync(join(folder, name));
    return folder;
  }

  /** Returns a node that runs `act` while the client downloads the records. */
  function during(act: () => void): Source {
    function* rows(): Generator<StoreRecord> {
      act();
      yield ['a', Buffer.from('1')];
    }
    return { rows };
  }

  it('is refused with the name of a durable engine that does not serve', async () => {
    const held = { 'runtime.services.shop.held': 'it looped' };
    await isRefused({ keys: held, folder: folderWith('shop_1.store') }, /of shop \(it looped\)$/);
    await isRefused({ keys: { 'runtime.services.rows.held': 'too old' } }, /rows \(too old/);
    await isRefused({ keys: { 'runtime.state.problem.rows.diverged': 'differs' } }, /rows \(differs/);
    await isRefused({ keys: { 'runtime.state.problem.shop.missing': 'lacks it' } }, /shop \(lacks it/);
    await isRefused({ folder: folderWith('shop.store') }, /shop \(it has a store here/);
  });

  it('is refused if the name of such an engine only resembles a retired one', async () => {
    const keys = { 'quorum.retired_engines': 'shops, sho my-shop' };
    await isRefused({ keys, folder: folderWith('shop_1.store') }, /shop \(it has a store here/);
  });

  it('does not depend on the disk, other nodes, retired engines or those without durable state', async () => {
    const a = 'x'.repeat(600_000);
    const keys = {
      'runtime.state.problem.rows.unwritable': 'ENOSPC',
      'runtime.state.problem.locks.diverged': 'differs',
      'runtime.services.locks.held': 'it threw',
      'quorum.retired_engines': 'old older,oldest',
    };
    const ofOtherNodes = ['shop_2.store', 'shop_11.store', 'shop_21.store'];
    const others = ['older_1.store', 'oldest.store', 'shop_1.store.damaged', 'copy.shop_1.store'];
    const folder = folderWith('rows_1.store', ...ofOtherNodes, ...others);
    const rows = (): StoreRecord[] => [['a', Buffer.from(a)]];
    assert.deepEqual(await take({ keys, folder, rows }), backupOf('rows', { a }));
  });

  it('is refused if the state folder cannot be listed, but not if it does not exist yet', async () => {
    const folder = join(newFolder(), 'state');
    writeFileSync(folder, '');
    await isRefused({ folder }, /any engine that does not run \(ENOTDIR/);
    assert.deepEqual(await take({ folder: `${folder}-new` }), WHOLE);
  });

  it('is refused if the node may lack the latest state, or if there is no state', async () => {
    await isRefused({ rows: () => undefined }, /has no quorum, or not the latest state/);
    await isRefused({ rows: () => [] }, /has no durable state$/);
  });

  it('names the installed engines that are not durable, also if nothing else is left', async () => {
    const numbers = { rows: 2000, web: 10385, cart: 1024, locks: 1023 };
    const keys = Object.fromEntries(
      Object.entries(numbers).map(([name, number]) => [`runtime.services.${name}.service_id`, `${number}`]),
    );
    await isRefused(
      { keys, rows: () => [] },
      /has no durable state\. .* not durable on this node: cart, web$/,
    );
    const warned = once(process, 'warning');
    assert.deepEqual(await take({ keys }), WHOLE);
    const [{ code, message }] = (await warned) as [NodeJS.ErrnoException];
    assert.equal(code, 'COTERIE_W_BACKUP_OMITS');
    assert.match(message, /not durable on this node: cart, web\.$/);
  });

  it('names the cluster map if that has keys', async () => {
    const keys = { 'cluster.verbose': 'on' };
    const web = { 'runtime.services.web.service_id': '10385' };
    await isRefused(
      { keys: { ...keys, ...web }, rows: () => [] },
      /the cluster map, .*, and the engines .*: web$/,
    );
    await isRefused({ keys: { 'clusters.verbose': 'on' }, rows: () => [] }, /has no durable state$/);
    const warned = once(process, 'warning');
    assert.deepEqual(await take({ keys }), WHOLE);
    assert.match(((await warned) as [Error])[0].message, /^A backup omits the cluster map, .* in memory\.$/);
  });

  it('names the cause if its file cannot be written', async () => {
    file = join(target, 'missing/file');
    await isRefused({}, /ENOENT/);
  });

  it('does not overwrite a file, and notices that before it asks the node', async () => {
    writeFileSync(file, 'precious');
    await assert.rejects(backup(file, { runDir: newFolder() }), { message: /exists already/ });
    assert.equal(readFileSync(file, 'utf8'), 'precious');
  });

  it('does not overwrite a file that appears during the download', async () => {
    await assert.rejects(take(during(() => writeFileSync(file, 'precious'))), { message: /exists already/ });
    assert.equal(readFileSync(file, 'utf8'), 'precious');
    assert.deepEqual(readdirSync(target), ['file']);
  });

  it('leaves no file if it is aborted', async () => {
    const controller = new AbortController();
    const reason = new Error('enough');
    const source = during(() => controller.abort(reason));
    await assert.rejects(take(source, controller.signal), (error) => error === reason);
    assert.deepEqual(readdirSync(target), []);
  });

  it('takes its path as a string or a Buffer, and as nothing else', async () => {
    await using server = await serveBackups();
    const options = { runDir: server.runDir };
    await assert.rejects(backup(7 as never, options), /file/);
    assert.equal(await backup(Buffer.from(file) as never, options), WHOLE.length);
    assert.deepEqual(readFileSync(file), WHOLE);
  });

  it('sends no page to a client that has not begun one', () => {
    const errors: CsError[] = [];
    const client = { respond: (_: number, error: CsError) => void errors.push(error) } as unknown as Client;
    const engine = storeEngineOf();
    for (const request of ['next', 'backup', 'next'] as const) engine[request](undefined, client);
    assert.deepEqual(errors, [CsError.BAD_HANDLE, CsError.OK, CsError.OK]);
  });

  it("covers the engines that the node's dump lists", () =>
    assert.deepEqual(storeEngineOf().dump(), { engines: ['rows'] }));
});
