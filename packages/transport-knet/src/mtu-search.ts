/** The size in bytes of an IP packet, headers included, that every path can carry. */
export const MIN_MTU = { 4: 576, 6: 1280 } as const;
export const MAX_MTU = 65_535;

/**
 * The usual sizes: the minimum of IPv6, tunnels (WireGuard, VXLAN), PPPoE, Ethernet, jumbo frames, the loopback
 * interface.
 */
const USUAL = [1280, 1420, 1450, 1492, 1500, 9000, MAX_MTU];

/** The largest probe that is repeated on an idle path. Only the loopback interface and InfiniBand carry more. */
export const MAX_IDLE_PROBE_BYTES = 16_384;
/** The minimum timeout of a probe. */
const MIN_PROBE_TIMEOUT_MS = 100;
/** The block size of a cipher: the size of sealed packets grows in these steps. */
const STEP = 16;
/** How often a probe is sent before its size counts as too large, because a probe may get lost for other reasons. */
const TRIES = 2;

interface Probe {
  size: number;
  /** When the probe was first sent, how often it was sent, and until when to wait for the reply. */
  since: number;
  tries: number;
  deadline: number;
}

/**
 * Finds the size of the largest packets that the path to a member carries, and notices when it becomes smaller. Traffic
 * does not wait for that: it begins with the smallest size, and then uses the largest one that a reply has confirmed.
 */
export class MtuSearch {
  /** The size in bytes of the largest IP packets that may be sent now. */
  size: number;
  /** The largest size that may be used. */
  private maxSize = MAX_MTU;
  /** The smallest size that is known to be too long. */
  private tooLong = MAX_MTU + 1;
  /** The probe that verifies the size in use. */
  private check: Probe | undefined;
  /** The probe for a larger size. Its size is 0 while all usual sizes are probed at once. */
  private search: Probe | undefined;
  private nextSearch = Infinity;

  /**
   * @param largestWithin returns the largest size within this one that a packet can have, because sealed packets grow
   * in steps
   * @param probe sends a probe of a size; returns false if the system refuses it as too long for the interface
   * @param changed is called when {@link size} changes
   */
  constructor(
    private readonly least: number,
    private readonly largestWithin: (size: number) => number,
    private readonly probe: (size: number) => boolean,
    private readonly changed: () => void,
  ) {
    this.size = least;
  }

  /**
   * @param configured `knet_mtu`. Unless it is 0, it is used at once, and a search only begins if the path carries less
   * @param latency the mean round trip in milliseconds
   */
  begin(configured: number, now: number, latency: number): void {
    this.maxSize = Math.min(MAX_MTU, Math.max(this.least, configured || MAX_MTU));
    if (configured === 0) return this.start(now, latency);
    this.stop();
    this.use(this.maxSize);
    this.verify(now, latency, true);
  }

  get isSearching(): boolean {
    return this.search !== undefined;
  }

  /** Whether the path carries less than may be used. */
  get isLimited(): boolean {
    return this.size < this.largestWithin(this.maxSize);
  }

  stop(): void {
    this.check = this.search = undefined;
    this.nextSearch = Infinity;
  }

  /**
   * Sends a probe of the size in use, to verify that the path still carries it.
   * @param busy whether packets of any size may be in use
   */
  verify(now: number, latency: number, busy: boolean): void {
    if (this.check !== undefined || this.size <= this.least) return;
    const size = this.largestWithin(busy ? this.size : Math.min(this.size, MAX_IDLE_PROBE_BYTES));
    if (this.probe(size)) this.check = this.asked(size, now, latency);
    else this.start(now, latency);
  }

  replied(size: number, now: number, latency: number): void {
    if (size > this.maxSize) return;
    if (this.check !== undefined && size >= this.check.size) this.check = undefined;
    if (size <= this.size) return;
    this.use(size);
    if (size >= this.tooLong) this.tooLong = this.maxSize + 1;
    // Replies to larger ones of the usual sizes may still arrive.
    if (this.search?.size !== 0) this.narrow(now, latency);
  }

  /**
   * Retransmits probes, evaluates them, and starts the next search when it is due.
   *
   * @param answered when the last answered ping was sent. If a probe is newer, its loss may be the fault of the link
   * @param interval the time in milliseconds until the search is repeated
   */
  beat(now: number, latency: number, answered: number, interval: number): void {
    const { check, search } = this;
    if (check !== undefined && now >= check.deadline) {
      if (answered < check.since) check.deadline = now + patience(latency);
      else if (check.tries >= TRIES || !this.again(check, now, latency)) return this.start(now, latency);
    }
    if (search !== undefined && now >= search.deadline) {
      if (search.size !== 0) {
        if (search.tries < TRIES && this.again(search, now, latency)) return;
        this.tooLong = Math.min(this.tooLong, search.size);
      }
      this.narrow(now, latency);
    }
    if (this.search === undefined) {
      if (this.nextSearch === Infinity) this.nextSearch = now + interval;
      else if (now >= this.nextSearch) {
        this.nextSearch = now + interval;
        this.probeLarger();
      }
    }
  }

  get due(): number {
    return Math.min(this.check?.deadline ?? Infinity, this.search?.deadline ?? Infinity, this.nextSearch);
  }

  /** Extends the deadlines by a time in which this process was paused. */
  excusePause(milliseconds: number): void {
    if (this.check) this.check.deadline += milliseconds;
    if (this.search) this.search.deadline += milliseconds;
  }

  /** Starts the search from the smallest size. */
  private start(now: number, latency: number): void {
    this.stop();
    this.use(this.least);
    this.tooLong = this.maxSize + 1;
    for (const usual of [...USUAL.filter((one) => one < this.maxSize), this.maxSize]) {
      const size = this.largestWithin(usual);
      if (size <= this.size || this.probe(size)) continue;
      this.tooLong = size;
      break;
    }
    this.search = this.asked(0, now, latency);
  }

  /** Probes the next size between the one in use and the smallest that is too long. */
  private narrow(now: number, latency: number): void {
    this.search = undefined;
    while (this.tooLong - this.size > 1) {
      const usual = USUAL.find((one) => this.largestWithin(one) > this.size && one < this.tooLong);
      const middle = usual ?? (this.size + this.tooLong) >> 1;
      const size = this.largestWithin(middle);
      if (size > this.size && this.probe(size)) {
        this.search = this.asked(size, now, latency);
        return;
      }
      this.tooLong = size > this.size ? size : middle;
    }
  }

  /** Probes whether the path carries more now. A reply starts the search again. */
  probeLarger(): void {
    for (const more of [this.size + STEP, ...USUAL]) {
      const size = this.largestWithin(Math.min(more, this.maxSize));
      if (size > this.size) this.probe(size);
    }
  }

  private use(size: number): void {
    if (this.size === size) return;
    this.size = size;
    this.changed();
  }

  private asked(size: number, now: number, latency: number): Probe {
    return { size, since: now, tries: 1, deadline: now + patience(latency) };
  }

  private again(probe: Probe, now: number, latency: number): boolean {
    probe.tries++;
    probe.deadline = now + patience(latency);
    return this.probe(probe.size);
  }
}

function patience(latency: number): number {
  return Math.max(MIN_PROBE_TIMEOUT_MS, 4 * latency);
}
