import { CoterieError, type NodeId, type Storage } from '@coterie/sdk';
import { getOrCreate } from '../get-or-create.js';
import type { Prng } from './prng.js';
import { SimulatedStore } from './stores.js';

/** Damage to the file with the ring sequence while a node is down. */
export type RingIdDamage = 'missing' | 'short' | 'older';

/** So many lines of a history are kept at least. */
const NOTED = 10_000;

/** A node's state folder, which survives its processes. */
export class SimulatedDisk implements Storage {
  /** Every write fails. */
  full = false;
  /** Every sync fails: the bytes may have been written or not. */
  syncFails = false;
  /** Milliseconds that the ring waits until the disk has its next id, and that a commit of durable state takes. */
  latency = 0;
  /** The lines of the node's history, oldest first. */
  readonly history: string[] = [];
  /** Damages the file with the ring sequence. Ring ids may repeat afterwards. */
  damaged = false;
  private readonly files = new Map<string, Uint8Array>();
  private readonly stores = new Map<string, SimulatedStore>();
  private readonly earlier = new Map<string, Uint8Array>();

  constructor(
    private readonly node: NodeId,
    private readonly random: Prng,
  ) {}

  read(name: string): Uint8Array | undefined {
    return this.files.get(name);
  }

  write(name: string, bytes: Uint8Array): void {
    if (this.full) throw new CoterieError('COTERIE_E_STATE_WRITE', `no space left for ${name}`);
    const lost = this.syncFails && this.random.chance(0.5);
    const before = this.files.get(name);
    if (!lost) {
      if (before !== undefined) this.earlier.set(name, before);
      this.files.set(name, bytes.slice());
    }
    if (this.syncFails) throw new CoterieError('COTERIE_E_STATE_WRITE', `fsync of ${name} failed`);
  }

  async save(name: string, bytes: Uint8Array): Promise<void> {
    this.write(name, bytes);
  }

  /** The durable state of the engine with this name. */
  store(name: string): SimulatedStore {
    return getOrCreate(this.stores, name, () => new SimulatedStore(this, this.random));
  }

  /** Adds a line to {@link history}, as a daemon does. @internal */
  note(line: string): void {
    if (this.full) return;
    this.history.push(line);
    if (this.history.length > 2 * NOTED) this.history.splice(0, NOTED);
  }

  damageRingId(how: RingIdDamage): void {
    const name = `ringid_${this.node}`;
    const bytes = this.files.get(name);
    if (bytes === undefined) return;
    this.damaged = true;
    if (how === 'missing') this.files.delete(name);
    else if (how === 'short') this.files.set(name, bytes.slice(0, this.random.below(8)));
    else this.files.set(name, this.earlier.get(name) ?? bytes);
  }
}
