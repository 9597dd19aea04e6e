import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { Member } from '@coterie/member';
import type * as Define from '@coterie/sdk/define';
import { freeUdpPort, temporaryFolder, until } from '@coterie/test-support';
import { readFolder, writeFolder } from './archive.js';
import type { Build } from './build.js';
import { changeDepot, defineDepot, fillDepot } from './depot.js';
import { defineShop, defineTally, HOUR, MEMBER, VALUE, WRITTEN_AT, setClock, type Stage } from './engines.js';
import { defineLedger, fillLedger } from './ledger.js';

/** What the release answered while it wrote. */
export interface Answers {
  /** The last fencing token, and the version of the durable entry. */
  readonly fence: string;
  readonly version: number;
  /** The timer that is due in a week. */
  readonly timer?: number;
  /** A cursor of the depot, if the release has stored that engine. */
  readonly cursor?: string;
  /** A moment between the opening of the ledger's accounts and their spoiling, if the release has stored that engine. */
  readonly opened?: number;
}

type Checkpoints = typeof import('@coterie/engine-checkpoints/client');
type Locks = typeof import('@coterie/engine-locks/client');
type Keyspace = typeof import('../../../packages/define/dist/storage/keyspace.js');

const PATIENCE = 60_000;
const CLOCK_STEP = 60_000;
/** Above the interval at which an engine checks its clock. */
const CLOCK_CHECK_MS = 1100;

/**
 * Runs a member of a build twice on one folder. `stateDir` gets that folder as a crash in the second life would leave it, with
 * clients connected and an action running. `backupFile` is of the same moment.
 */
export async function writeMemberState(build: Build, stateDir: string, backupFile: string): Promise<Answers> {
  const began = performance.now();
  setClock(WRITTEN_AT);
  const define = await build.load<typeof Define>('sdk/dist/define/index.js');
  const { join: joinCluster } = await build.load<typeof import('@coterie/member')>('member/dist/index.js');
  const { backup } = await build.load<typeof import('@coterie/store-leveldb/client')>(
    'store-leveldb/dist/client.js',
  );
  const [hasTables, hasActions] = [build.features.includes('tables'), build.features.includes('actions')];
  const hasDepot = 'accept' in (define.EngineAdmin?.prototype ?? {});
  const hasLedger = 'undo' in (define.EngineAdmin?.prototype ?? {});
  const folder = temporaryFolder('coterie-pin-');
  const tally = defineTally(define);
  const live = async (stage: Stage) => {
    const shop = hasTables ? defineShop(define, stage, hasActions) : undefined;
    const members = [`127.0.0.1:${await freeUdpPort()}`];
    const engines = [
      tally,
      ...(shop ? [shop] : []),
      ...(hasDepot ? [defineDepot(define, stage !== 'first')] : []),
      ...(hasLedger ? [defineLedger(define)] : []),
    ];
    const member = await joinCluster({ ...MEMBER, members, folder, engines, log: () => undefined });
    return { member, tally: define.use(tally, member), shop: shop && define.use(shop, member) };
  };

  const first = await live('first');
  await first.tally.add('stored', 1);
  await first.tally.keep(VALUE);
  await first.tally.addLater(HOUR / 2, 'timer', 5);
  await first.shop?.fill();
  await first.shop?.remind(HOUR / 2, 'reminded');
  const timer = await first.shop?.remind(7 * 24 * HOUR, 'next week');
  await first.shop?.arrive();
  if (hasActions) {
    // The stop interrupts this job, which stores a count of its interruptions. The job then hangs again in the second life.
    await first.shop!.start('hang');
    await using inspector = await define.EngineInspector.connect({ name: 'shop' }, first.member);
    // The time of a running job is the end of its lease, which lies in the future.
    const isRunning = async (): Promise<boolean> =>
      (await inspector.timers({ limit: 1000 })).items.some(
        (each) =>
          Object.values(each).includes('hang') && +each.due > WRITTEN_AT + (performance.now() - began) + 5000,
      );
    await until(isRunning, () => 'a running action', PATIENCE);
  }
  if (hasDepot) await fillDepot(define, first.member);
  const opened = hasLedger ? await fillLedger(define, first.member, folder) : undefined;
  await Promise.all([first.tally.close(), first.shop?.close()]);
  await first.member.close();

  // A start with a clock that is behind leaves the key for a provisional time, and the step ahead that for a shift.
  setClock(WRITTEN_AT - CLOCK_STEP);
  const { member, shop, ...second } = await live('faulty');
  const answers = {
    ...(hasDepot && { cursor: await changeDepot(define, member) }),
    ...(await useBuiltIns(build, member)),
    ...(timer !== undefined && { timer }),
    ...(opened !== undefined && { opened }),
  };
  if (shop !== undefined) {
    const isStuck = (): Promise<boolean> =>
      shop.migrate().then(
        () => false,
        ({ message }: Error) => /is stuck/.test(message) || assert.fail(message),
      );
    await until(isStuck, () => 'a migration that is stuck', PATIENCE);
    if (hasActions) {
      await shop.start('fail');
      await using inspector = await define.EngineInspector.connect({ name: 'shop' }, member);
      const fails = async (): Promise<boolean> => (await inspector.overview()).failingActions === 1;
      await until(fails, () => 'a failing action', PATIENCE);
    }
    setClock(WRITTEN_AT + CLOCK_STEP);
    const { Prefix } = await build.load<Keyspace>(build.ofDefine('storage/keyspace.js'));
    // The members confirm the time after the shift, which deletes its key. Only the redo log shows that deletion.
    const hasShifted = (): boolean =>
      Object.entries(readFolder(folder)).some(
        ([path, text]) =>
          /^shop_1\.store\/.*\.log$/.test(path) && text.includes(`\n${Prefix.provisionalTime}\n`),
      );
    if ('timeShift' in Prefix) await until(hasShifted, () => 'a shift of the time', PATIENCE);
    // The tally checks its clock on a timer of its own, and needs one check to shift and one to confirm. No client can
    // see that, but the timers of this thread fire in order. With a provisional time, the pin's timer would not be due.
    for (let checks = 0; checks < 2; checks++) {
      await delay(CLOCK_CHECK_MS);
      await second.tally.add('stored', 0);
    }
    await shop.arrive();
    await shop.withOptions({ idempotencyKey: 'order-1' }).pay();
  }
  await second.tally.add('stored', 2);
  await backup(backupFile, member);
  writeFolder(stateDir, readFolder(folder));
  return answers;
}

async function useBuiltIns(build: Build, member: Member): Promise<Answers> {
  const { CheckpointsClient } = await build.load<Checkpoints>('engine-checkpoints/dist/client/index.js');
  const { LocksClient } = await build.load<Locks>('engine-locks/dist/client/index.js');
  const table = await (await CheckpointsClient.connect(member)).open('pinned', { durable: true });
  await table.set('expires', Buffer.from('soon'), { ttl: 24 * HOUR });
  const version = await table.set('stays', Buffer.from('for good'));
  const { fence } = await (await LocksClient.connect(member)).acquire('pinned');
  return { fence: `${fence}`, version: version! };
}
