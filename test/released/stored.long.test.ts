import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { join as joinCluster, type Member } from '@coterie/member';
import * as define from '@coterie/sdk/define';
import { readHistory } from '@coterie/sdk/history';
import { restore } from '@coterie/store-leveldb';
import { freeUdpPort, ROOT, temporaryFolder, until } from '@coterie/test-support';
import { pinsOf, readPin, releases } from '@coterie/test-support/projects/releases';
import { QuorumProgram, cluster } from '@coterie/testkit';
import { readArchive, writeFolder, type Files } from './pinning/archive.js';
import { Build, FEATURES } from './pinning/build.js';
import { checkDepot, defineDepot } from './pinning/depot.js';
import * as pinned from './pinning/engines.js';
import { formatsOf, type Formats } from './pinning/formats.js';
import { checkArchive, checkLedger, defineLedger } from './pinning/ledger.js';
import type { Stored } from './pinning/pin.js';

/** Only a failure waits this long. */
const PATIENCE = 120_000;

let today: Promise<Formats> | undefined;

describe('The pins of the releases', () => {
  it('end with one that has all features', () => {
    assert.deepEqual(readPin<Stored>(releases.at(-1)!, 'stored.json').features, FEATURES);
    assert.deepEqual(new Build(ROOT).features, FEATURES);
  });
});

for (const release of releases) {
  const stored = readPin<Stored>(release, 'stored.json');
  const { features, formats } = stored;

  describe(`What release ${release.name} stored`, function () {
    this.timeout(4 * PATIENCE);
    let files: Files;
    before(() => (files = readArchive(join(pinsOf(release), 'stored.gz'))));

    it('has the last ring and the highest expected votes of a daemon, which still count', async () => {
      const c = cluster({ nodes: 3, config: { quorum: { expected_votes_tracking: 1 } } });
      const bytes = (name: string): Buffer => Buffer.from(files[`daemon/${name}`]!, 'latin1');
      c.disk(1).write('ringid_1', bytes('ringid_1'));
      for (const id of c.ids) c.disk(id).write('ev_tracking', bytes('ev_tracking'));
      c.start();
      await c.settled();
      assert.ok(c.node(1).view!.ring.sequence > bytes('ringid_1').readBigUInt64LE());
      const program = new QuorumProgram(c, c.node(1));
      assert.ok(await c.runUntil(() => program.verdict !== undefined));
      assert.equal(program.verdict!.quorate, false);
    });

    if (features.includes('history'))
      it('has a history in which every line is read', () => {
        const [, text] = Object.entries(files).find(([path]) => path.startsWith('daemon/history/'))!;
        const { node, damaged, records } = readHistory(text)!;
        assert.deepEqual([node, damaged, records.length], [1, 0, text.match(/^.+$/gm)!.length]);
      });

    if (formats !== undefined) {
      it('has the prefixes of today', async () => {
        const { prefixes } = await (today ??= formatsOf(new Build(ROOT)));
        assert.deepEqual({ ...prefixes, ...formats.prefixes }, prefixes);
        assert.equal(new Set(Object.values(prefixes)).size, Object.keys(prefixes).length);
      });

      it('has the pages that the same writes make today', async () => {
        assert.deepEqual((await (today ??= formatsOf(new Build(ROOT)))).pages, formats.pages);
      });

      it('has every kind of key of that release', () => {
        // Pages and log entries have a line for each key. A short-lived key is only in the log, which a backup omits.
        const stored = Object.entries(files).filter(([path]) => !path.startsWith('daemon/'));
        const missing = Object.entries(formats.prefixes).filter(
          ([, prefix]) => !stored.some(([, text]) => new RegExp(`\n${prefix}[^\t\n]*\t`).test(text)),
        );
        assert.deepEqual(missing, [], 'write-member.ts has to write these');
      });
    }

    const opened = stored.answers?.opened;
    if (opened !== undefined)
      it('has an archive that shows an earlier moment, and who has changed what', async () => {
        const folder = temporaryFolder('coterie-pinned-');
        writeFolder(folder, files);
        await checkArchive(join(folder, 'member/archive'), opened);
      });

    if (features.includes('durable'))
      for (const source of ['state folder', 'backup'] as const)
        it(`opens from its ${source}, and its pending work is done`, async () => {
          const folder = temporaryFolder('coterie-pinned-');
          const resetClock = pinned.setClock(pinned.WRITTEN_AT + pinned.HOUR);
          try {
            writeFolder(folder, files);
            const stateDir = join(folder, source === 'backup' ? 'restored' : 'member');
            if (source === 'backup') await restore(join(folder, 'backup'), stateDir);
            await open(stateDir, stored, source === 'backup' ? undefined : join(folder, 'run'));
          } finally {
            resetClock();
            rmSync(folder, { recursive: true });
          }
        });
  });
}

/** @param runDir is given if the folder is the one that the release has left, and so contains its archive */
async function open(folder: string, stored: Stored, runDir?: string): Promise<void> {
  const tally = pinned.defineTally(define);
  const shop = pinned.defineShop(define, 'corrected', stored.features.includes('actions'));
  const hasTables = stored.features.includes('tables');
  const { cursor, opened } = stored.answers ?? {};
  await using member = await joinCluster({
    ...pinned.MEMBER,
    members: [`127.0.0.1:${await freeUdpPort()}`],
    folder,
    runDir: runDir ?? false,
    engines: [
      tally,
      ...(hasTables ? [shop] : []),
      ...(cursor === undefined ? [] : [defineDepot(define, true)]),
      ...(opened === undefined ? [] : [defineLedger(define)]),
    ],
    log: () => undefined,
  });
  await checkBuiltIns(member, stored);
  await using sums = define.use(tally, member, { timeout: PATIENCE });
  const state = { sums: new Map(Object.entries({ stored: 3, timer: 5 })), value: pinned.VALUE };
  await becomes(() => sums.all(), state);
  if (hasTables) await checkShop(member, shop, stored);
  if (cursor !== undefined) await checkDepot(define, member, cursor);
  if (opened !== undefined) await checkLedger(define, member, opened, runDir);
}

async function checkBuiltIns(member: Member, { answers }: Stored): Promise<void> {
  await using checkpoints = await CheckpointsClient.connect(member);
  const table = await checkpoints.open('pinned', { durable: true });
  const [stays, expires] = [await table.get('stays', { fresh: true }), await table.get('expires')];
  assert.deepEqual(
    [Buffer.from(stays!.value).toString(), stays!.version, Buffer.from(expires!.value).toString()],
    ['for good', answers!.version, 'soon'],
  );
  assert.ok((await table.set('stays', Buffer.from('changed')))! > answers!.version);
  await using locks = await LocksClient.connect(member);
  assert.ok((await locks.acquire('pinned')).fence > BigInt(answers!.fence));
}

async function checkShop(
  member: Member,
  definition: ReturnType<typeof pinned.defineShop>,
  { features, answers }: Stored,
): Promise<void> {
  const { ITEMS, KEYS, PRICES, RECEIPT, VALUE } = pinned;
  await using shop = define.use(definition, member, { timeout: PATIENCE });
  assert.deepEqual(new Map(await shop.keys()), new Map(KEYS.map((key) => [key, VALUE])));
  assert.deepEqual(await shop.items(), { size: ITEMS.length, rows: ITEMS });
  assert.equal(await shop.currency(), 'EUR');

  assert.deepEqual(await shop.bySku(ITEMS[77]!.sku), ITEMS[77]);
  const onShelf = [...ITEMS.keys()].filter((id) => ITEMS[id]!.shelf === 3);
  const bySku = (a: number, b: number): number => (ITEMS[a]!.sku < ITEMS[b]!.sku ? -1 : 1);
  assert.deepEqual(await shop.onShelf(3), onShelf.sort(bySku));
  await assert.rejects(shop.stock(-1, ITEMS[5]!), { unique: ['sku'] });

  assert.equal(await shop.withOptions({ idempotencyKey: 'order-1' }).pay(), RECEIPT);
  // Neither client of the release is present any more.
  const actions = { 'delivered fail': 1, 'delivered hang': 1, hourly: 1 };
  await becomes(() => shop.notes(), { paid: 1, reminded: 1, ...(features.includes('actions') && actions) });
  assert.ok((await shop.remind(pinned.HOUR, 'new')) > answers!.timer!);
  assert.equal(await shop.cancel(answers!.timer!), true);

  await becomes(() => shop.migrate().catch((error: Error) => error.message), 'done');
  assert.deepEqual(
    await shop.prices(),
    Array.from({ length: PRICES }, (_, euros) => 100 * euros),
  );
  await using inspector = await define.EngineInspector.connect({ name: 'shop' }, member);
  await becomes(async () => (await inspector.overview()).failingActions, 0);
}

async function becomes(read: () => Promise<unknown>, expected: unknown): Promise<void> {
  let difference = '';
  const matches = async (): Promise<boolean> => {
    const actual = await read();
    try {
      assert.deepEqual(actual, expected);
      return true;
    } catch (error) {
      difference = (error as Error).message;
      return false;
    }
  };
  await until(matches, () => difference, PATIENCE);
}
