import * as locks from '@coterie/engine-locks/messages';
import type { SimulatedClient } from '@coterie/testkit';
import type { Oracle } from './oracle.js';
import { engineOf, type EngineName } from './release.js';
import type { Replica, Site } from './replica.js';

const CALL_INTERVAL_MS = 500;
/** A busy program notices the loss of its lock so late. The manual promises it 200 ms. */
const NOTICE_MS = [0, 50, 150];

/** What a replica's program does: it writes to each of its engines, reads them, and takes turns with one lock. */
export function runProgram(site: Site, replica: Replica, oracle: Oracle): void {
  for (const name of replica.version.engines) call(site, replica, oracle, name);
  takeTurns(site, replica, oracle);
}

function call({ world, durable }: Site, replica: Replica, oracle: Oracle, name: EngineName): void {
  const { release } = replica.version;
  const engine = engineOf(release, name, durable);
  const connect = (): SimulatedClient | undefined => replica.node?.connect(engine.service);
  const ports = { schedule: world.schedule, connect, waiting: () => undefined, log: () => [] };
  // Each release would number its callers from 1.
  const host = Object.assign(new release.ProgramHost(ports), { id: () => replica.name });
  const client = release.clientOn(engine, host);
  let [count, isBusy] = [0, false];
  const writeAndRead = async (): Promise<void> => {
    const value = `${replica.name}/${++count}`;
    await client.add(value);
    oracle.acknowledged(name, value, replica);
    const began = world.schedule.now;
    oracle.read(name, new Set(await client.all()), replica, began);
  };
  replica.every(CALL_INTERVAL_MS, () => {
    if (isBusy || !replica.isReady) return;
    isBusy = true;
    // A call that fails is not acknowledged, and owes nothing.
    void writeAndRead()
      .catch(() => undefined)
      .then(() => (isBusy = false));
  });
}

function takeTurns({ world: { random } }: Site, replica: Replica, oracle: Oracle): void {
  const noticeMs = random.pick(NOTICE_MS);
  let client: SimulatedClient | undefined;
  replica.every(CALL_INTERVAL_MS, () => {
    if (client !== undefined) return;
    const own = replica.node?.connect(locks.SERVICE);
    if (!own?.connected) return;
    client = own;
    const giveUp = (): void => {
      if (client !== own) return;
      client = undefined;
      oracle.released(replica);
      own.disconnect();
    };
    own.onClosed = () => replica.after(noticeMs, giveUp);
    own.onFrame = ({ kind, id }) => {
      if (kind !== 'event') return;
      if (id === locks.LockEvent.lost) replica.after(noticeMs, giveUp);
      if (id !== locks.LockEvent.granted) return;
      oracle.granted(replica);
      replica.after(random.pick([300, 3000, 30_000]), giveUp);
    };
    const claim = { number: 1, signal: 0n, mode: locks.Mode.exclusive, flags: 0, name: 'turn' };
    own.request(locks.LockRequest.claim, locks.Claim, claim);
  });
}
