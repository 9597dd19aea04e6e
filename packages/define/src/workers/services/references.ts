/** Tells the exporter that a proxy is gone, which has stood for `count` receipts of its object. */
export interface Released {
  readonly kind: 'released';
  readonly id: number;
  readonly count: number;
}

interface Import {
  readonly id: number;
  readonly proxy: WeakRef<object>;
  count: number;
}

/**
 * The objects that this process has exported, and its proxies for those of the other. An object has one proxy, so that
 * `off(listener)` finds its listener. References are counted, because a release may cross another export.
 */
export class References {
  private readonly exports = new Map<number, { readonly value: object; count: number }>();
  private readonly exportIds = new WeakMap<object, number>();
  private readonly imports = new Map<number, Import>();
  private readonly importIds = new WeakMap<object, number>();
  private readonly collected = new FinalizationRegistry<Import>((entry) => {
    const { id, count } = entry;
    if (this.imports.get(id) === entry) this.imports.delete(id);
    this.send({ kind: 'released', id, count });
  });
  private lastId = 0;

  constructor(private readonly send: (message: Released) => void) {}

  export(value: object): number {
    const id = this.exportIds.get(value) ?? ++this.lastId;
    this.exportIds.set(value, id);
    this.exports.set(id, { value, count: (this.exports.get(id)?.count ?? 0) + 1 });
    return id;
  }

  exported(id: number): object | undefined {
    return this.exports.get(id)?.value;
  }

  release({ id, count }: Released): void {
    const entry = this.exports.get(id);
    if (entry !== undefined && (entry.count -= count) <= 0) this.exports.delete(id);
  }

  import(id: number, makeProxy: () => object): object {
    let proxy = this.imports.get(id)?.proxy.deref();
    if (proxy === undefined) {
      proxy = makeProxy();
      const entry = { id, proxy: new WeakRef(proxy), count: 0 };
      this.imports.set(id, entry);
      this.importIds.set(proxy, id);
      this.collected.register(proxy, entry);
    }
    this.imports.get(id)!.count++;
    return proxy;
  }

  /** Returns undefined unless the value is one of the proxies. */
  idOfProxy(value: object): number | undefined {
    return this.importIds.get(value);
  }

  close(): void {
    this.exports.clear();
  }
}
