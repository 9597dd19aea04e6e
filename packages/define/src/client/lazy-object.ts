export type Key = string | symbol;

/**
 * Returns an object with these properties, each of which is created when it is first read. A server makes a view of a
 * client for each request, and calls only one of its methods. Any other use, such as a spread, creates all properties,
 * so that the object behaves like a plain one.
 */
export function lazyObject(keys: ReadonlySet<Key>, create: (key: Key) => unknown): object {
  return new Proxy({}, new LazyProperties(keys, create));
}

/** An assignment needs no trap, because it reaches `defineProperty`. */
class LazyProperties implements ProxyHandler<object> {
  /** The properties that have been read. Undefined once the target has all properties. */
  private created: Map<Key, unknown> | undefined = new Map();

  constructor(
    private readonly keys: ReadonlySet<Key>,
    private readonly create: (key: Key) => unknown,
  ) {}

  get(target: object, key: Key, receiver?: unknown): unknown {
    const { created } = this;
    if (created === undefined || !this.keys.has(key)) return Reflect.get(target, key, receiver);
    if (!created.has(key)) created.set(key, this.create(key));
    return created.get(key);
  }

  has(target: object, key: Key): boolean {
    return key in this.completed(target);
  }

  ownKeys(target: object): Key[] {
    return Reflect.ownKeys(this.completed(target));
  }

  getOwnPropertyDescriptor(target: object, key: Key): PropertyDescriptor | undefined {
    return Reflect.getOwnPropertyDescriptor(this.completed(target), key);
  }

  defineProperty(target: object, key: Key, descriptor: PropertyDescriptor): boolean {
    return Reflect.defineProperty(this.completed(target), key, descriptor);
  }

  deleteProperty(target: object, key: Key): boolean {
    return Reflect.deleteProperty(this.completed(target), key);
  }

  preventExtensions(target: object): boolean {
    return Reflect.preventExtensions(this.completed(target));
  }

  private completed(target: object): object {
    if (this.created !== undefined)
      for (const key of this.keys) Reflect.set(target, key, this.get(target, key));
    this.created = undefined;
    return target;
  }
}
