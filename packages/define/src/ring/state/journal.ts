import { EntryKind } from '../../storage/entry.js';
import { Step } from '../../wire/index.js';

/** A snapshot replaces the steps when they exceed this size, and twice the size of the last snapshot. */
const MIN_COMPACTION_BYTES = 256 * 1024;
/** This many entries of one level merge into one of the next, which keeps their number logarithmic. */
const FAN_IN = 16;
/**
 * Taking a larger snapshot may outlast the token timeout, and then each new ring would ask for another. So a
 * large one is reused.
 */
const LARGE_SNAPSHOT_BYTES = 1024 * 1024;

/** A step with the digest of its results, by which `Machine.hasResults` detects a replay with other code. */
type Written = readonly [step: Step, results: number];
/** The bytes before each step: its size, and the digest of its results. */
const STEP_HEADER_BYTES = 8;

export function* stepsOf(entry: Buffer): Generator<Written, void> {
  const view = new DataView(entry.buffer, entry.byteOffset, entry.length);
  for (let at = 1; at < entry.length; at += STEP_HEADER_BYTES + view.getUint32(at, true)) {
    const step = Step.decode(view, at + STEP_HEADER_BYTES, view.getUint32(at, true));
    if (!step.ok) throw new TypeError(`the journal cannot be read: ${step.reason}`);
    yield [step.value, view.getUint32(at + 4, true)];
  }
}

interface Part {
  readonly key: string;
  readonly level: number;
  readonly entry: Buffer;
}

/**
 * What a durable engine stores: a snapshot, and a write-ahead log of the steps since. A commit adds only its own steps,
 * and the cost of a snapshot is spread over as many bytes of steps as it has itself, so a call costs the same with a
 * state of any size.
 */
export class Journal {
  /**
   * Whether the node is leaving: each commit may be the last before other code starts, which should not have
   * to replay steps.
   */
  closing = false;
  /**
   * The snapshot, and then the steps. Empty if there has been no commit, or nobody has asked for one in a
   * long time.
   */
  private parts: Part[] = [];
  private unwritten: Written[] = [];
  private bytes = 0;
  private limit = MIN_COMPACTION_BYTES;
  private keys = 0;
  /** Whether the parts come from the disk or from another member. */
  private inherited = false;

  /**
   * @param snapshot returns undefined if the state cannot be serialised
   * @param durable if false, the journal only keeps a large snapshot for a while after a transfer
   */
  constructor(
    private readonly snapshot: () => Buffer | undefined,
    private readonly durable: boolean,
  ) {}

  /** Whether a restart would have to replay steps. */
  get hasSteps(): boolean {
    return this.bytes > 0;
  }

  add(step: Step, results: number): void {
    if (this.parts.length === 0) return;
    this.unwritten.push([step, results]);
    this.bytes += STEP_HEADER_BYTES + Step.size(step);
    if (this.bytes > this.limit) this.truncate();
  }

  /** Called when the state was replaced. */
  clear(): void {
    this.parts = [];
    this.unwritten = [];
    this.bytes = 0;
    this.inherited = false;
  }

  /** Takes over an entry from which the state was loaded. Entries must come in their order. */
  inherit(entry: Buffer): void {
    if (!this.durable) return;
    if (entry[0] === EntryKind.snapshot) this.begin(entry);
    else {
      this.parts.push({ key: this.nextKey(), level: Infinity, entry });
      this.bytes += entry.length;
    }
    this.inherited = true;
  }

  /** Discards the steps. A durable journal replaces them with a snapshot. */
  truncate(): void {
    if (this.durable) this.compact();
    else this.clear();
  }

  /** The entries for another member. Returns undefined if no snapshot can be taken. */
  transferable(): Buffer[] | undefined {
    if (!this.isLarge) this.compact();
    if (this.parts.length === 0) return undefined;
    const entries = this.keyed().map(([, entry]) => entry);
    if (!this.durable && !this.isLarge) this.clear();
    return entries;
  }

  /** The entries of the store. @throws TypeError if the state has no snapshot */
  keyed(): (readonly [string, Buffer])[] {
    if (this.parts.length === 0 || ((this.inherited || this.closing) && this.hasSteps && !this.isLarge))
      this.compact();
    this.inherited = false;
    if (this.parts.length === 0) throw new TypeError('its state cannot be stored');
    if (this.unwritten.length > 0) this.append();
    return this.parts.map(({ key, entry }) => [key, entry]);
  }

  private get isLarge(): boolean {
    return (this.parts[0]?.entry.length ?? 0) > LARGE_SNAPSHOT_BYTES;
  }

  /** Without a snapshot the steps stay, so that nothing is lost. */
  private compact(): void {
    const entry = this.snapshot();
    if (entry === undefined) this.limit = Math.max(this.limit, 2 * this.bytes);
    else this.begin(entry);
  }

  private begin(snapshot: Buffer): void {
    this.clear();
    this.parts.push({ key: '', level: Infinity, entry: snapshot });
    this.limit = Math.max(MIN_COMPACTION_BYTES, 2 * snapshot.length);
  }

  private nextKey(): string {
    return (this.keys++).toString(36).padStart(11, '0');
  }

  private append(): void {
    const { parts } = this;
    const steps = this.unwritten.splice(0);
    let entry = Buffer.alloc(
      steps.reduce((size, [step]) => size + STEP_HEADER_BYTES + Step.size(step), 1),
      EntryKind.steps,
    );
    const view = new DataView(entry.buffer, entry.byteOffset, entry.length);
    let at = 1;
    for (const [step, results] of steps) {
      const end = Step.encode(step, view, at + STEP_HEADER_BYTES);
      view.setUint32(at, end - at - STEP_HEADER_BYTES, true);
      view.setUint32(at + 4, results, true);
      at = end;
    }
    let level = 0;
    for (; parts.at(1 - FAN_IN)?.level === level; level++) {
      const [first, ...others] = [...parts.splice(1 - FAN_IN).map((part) => part.entry), entry];
      entry = Buffer.concat([first, ...others.map((other) => other.subarray(1))]);
    }
    parts.push({ key: this.nextKey(), level, entry });
  }
}
