import {
  AgreedTime,
  Cluster,
  CsError,
  Delivery,
  Request,
  ServiceEngine,
  Session,
  Sessions,
  Stability,
  boundedString,
  definePlugin,
  f64,
  inject,
  list,
  replicate,
  struct,
  u16,
  u32,
  type Client,
  type Infer,
} from '@coterie/sdk';

export const SERVICE = 2200;
const Key = boundedString(u16, 30);
export const Take = struct({ limit: u32, ms: u32, key: Key });
export const Allowed = struct({ allowed: u32 });
const Taken = struct({ until: f64, caller: Session, limit: u32, key: Key });
const Window = struct({ until: f64, used: u32, key: Key });

/** The limiter with fixed layouts. It answers when a call is safe, as the short one does, but cannot repeat a call. */
@ServiceEngine({ name: 'decorated', service: SERVICE })
class Limiter {
  /** All windows are equally long here, so the first one ends first. */
  private windows = new Map<string, { until: number; used: number; key: string }>();
  readonly sync = replicate(list(Window), {
    snapshot: () => [...this.windows.values()],
    restore: (windows) => {
      this.windows = new Map(windows.map((window) => [window.key, { ...window }]));
      this.expire();
    },
  });

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Sessions) private readonly sessions: Sessions,
    @inject(AgreedTime) private readonly time: AgreedTime,
    @inject(Stability) private readonly stability: Stability,
  ) {
    time.onTick(() => this.expire());
  }

  @Request(0, Take, { flowControl: true })
  take({ limit, ms, key }: Infer<typeof Take>, client: Client): void {
    const taken = { until: this.time.after(ms), caller: this.sessions.of(client), limit, key };
    if (!this.cluster.quorate || !this.cluster.multicast(0, Taken, taken))
      client.respond(0, CsError.TRY_AGAIN);
  }

  @Delivery(0, Taken)
  taken({ until, caller, limit, key }: Infer<typeof Taken>): void {
    let window = this.windows.get(key);
    if (window === undefined) {
      this.windows.set(key, (window = { until, used: 0, key }));
      this.time.wait(until);
    }
    const allowed = Number(window.used++ < limit);
    const client = this.sessions.client(caller);
    if (client === undefined) return;
    this.stability.reached((stable) =>
      client.respond(0, stable ? CsError.OK : CsError.TIMEOUT, Allowed, { allowed }),
    );
  }

  private expire(): void {
    for (const { key, until } of this.windows.values()) {
      if (until > this.time.now) return this.time.wait(until);
      this.windows.delete(key);
    }
  }
}

export const decorated = definePlugin({ engines: [Limiter] });
