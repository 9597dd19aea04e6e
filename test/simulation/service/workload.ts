import type { NodeId } from '@coterie/sdk';
import { mayHaveTakenEffect } from '@coterie/sdk/client';
import type { ActionContext, EngineClient } from '@coterie/sdk/define';
import type { Depot } from './depot.js';
import { FILL, KEYS, drawChange, drawFill, drawView } from './draw.js';
import type { Call, History } from './history.js';
import type { Answer, Change, Operation, View } from './operations.js';
import type { SimulatedSite } from './simulated-site.js';

const PATIENT_MS = 300_000;
/** Some calls time out during a change of the ring, which leaves their outcome open. */
const HASTY_MS = 1500;
const WATCHES_PER_PROGRAM = 3;
const EXPECTED_ERRORS = /halfway|must be unique/;

interface Program {
  readonly node: NodeId;
  readonly client: EngineClient<Depot>;
  /** The entries that it has seen in answers. */
  seen: number;
}

/** One program on each node, and the action of the depot. They record what they see. */
export class Workload {
  readonly history: History = { calls: [], reads: [], watches: [], events: [], attempts: [] };
  /** Errors that no fault explains. */
  readonly errors: string[] = [];
  /** The calls that wait for their answers. */
  underway = 0;
  private readonly programs: readonly Program[];
  private readonly timers: { readonly timer: number; readonly origin: string }[] = [];
  private closed = false;

  constructor(private readonly site: SimulatedSite) {
    const { cluster, code } = site;
    this.programs = cluster.ids.map((node) => ({
      node,
      client: cluster.use(code[2], node, { timeout: PATIENT_MS }),
      seen: 0,
    }));
    for (const program of this.programs) this.follow(program);
    cluster.actions.fake(code[2], {
      ship: (context, origin, failures) => this.ship(context, origin, failures),
    });
  }

  /** The entries that any program has seen. */
  private get seen(): number {
    return Math.max(...this.programs.map(({ seen }) => seen));
  }

  /** Enough rows for several pages, and an idempotency key and a long timer for a wrong clock to end. */
  fill(): void {
    const [first] = this.programs;
    for (let from = 0; from < KEYS; from += FILL)
      this.begin(first!, drawFill(this.site.random, from), from === 0);
    this.begin(first!, { kind: 'later', key: 0, ms: 7 * 86_400_000 }, true);
  }

  /** Each program makes a few calls within the next milliseconds. */
  burst(): void {
    const { random, cluster } = this.site;
    for (const program of this.programs)
      for (let n = 1 + random.below(2); n > 0; n--) {
        this.underway++;
        cluster.schedule.after(random.between(0, 5), () => (this.act(program), this.underway--));
      }
  }

  /** Returns the call, which gets its answer later. */
  probe(node: NodeId): Call {
    return this.call(node, { kind: 'remove', gte: -1, lt: 0 });
  }

  /** Makes a call that outlasts any fault. @param key its idempotency key */
  call(node: NodeId, change: Change, key?: string): Call {
    const { calls } = this.history;
    const operation: Operation = { ...change, id: key ?? `call ${calls.length}` };
    const floor = calls.find((call) => call.operation.id === key)?.floor ?? this.seen;
    return this.send(this.programs[node - 1]!, { operation, keyed: key !== undefined, floor }, false);
  }

  /** Makes a plain query over a new connection, which must see `floor` entries. */
  query(node: NodeId, view: View, floor: number): void {
    const connection = this.site.cluster.use(this.site.code[2], node, { timeout: PATIENT_MS });
    const read = connection.read(view).finally(() => connection.close());
    this.track(read, (answer) => void this.history.reads.push({ view, floor, answer }));
  }

  watch(node: NodeId, view: View): void {
    const results: unknown[] = [];
    this.history.watches.push({ view, results });
    const loop = async (): Promise<void> => {
      for await (const result of this.programs[node - 1]!.client.view.watch(view)) results.push(result);
    };
    loop().catch((error: Error) => this.failed(error));
  }

  /** Calls `migrate` until that says `done`. It is refused while a node is down. */
  migrate(done: () => void): void {
    const { random, cluster } = this.site;
    const again = (): void => cluster.schedule.after(200, () => this.closed || this.migrate(done));
    this.track(
      random.pick(this.programs).client.migrate(),
      (progress) => (progress === 'done' ? done() : again()),
      ({ message }) => message.includes('needs every node') && (again(), true),
    );
  }

  close(): void {
    this.closed = true;
    for (const { client } of this.programs) void client.close();
  }

  private act(program: Program): void {
    const { random } = this.site;
    const keyed = this.history.calls.filter((call) => call.keyed);
    if (this.closed) return;
    if (random.chance(0.25)) this.read(program);
    else if (random.chance(0.1) && keyed.length > 0) this.repeat(program, random.pick(keyed));
    else if (random.chance(0.08) && this.timers.length > 0)
      this.begin(program, { kind: 'cancel', ...random.pick(this.timers.slice(-8)) }, false);
    else {
      const call = this.begin(program, drawChange(random), random.chance(0.25));
      if (call.keyed && random.chance(0.5)) this.repeat(random.pick(this.programs), call);
    }
  }

  private begin(program: Program, change: Change, keyed: boolean): Call {
    const operation: Operation = { ...change, id: `call ${this.history.calls.length}` };
    const hasty = change.kind !== 'remove' && change.kind !== 'fill' && this.site.random.chance(0.1);
    return this.send(program, { operation, keyed, floor: this.seen }, hasty);
  }

  private repeat(program: Program, { operation, floor }: Call): void {
    this.send(program, { operation, keyed: true, floor }, false);
  }

  private send(program: Program, call: Call, hasty: boolean): Call {
    const { operation, keyed } = call;
    const options = { ...(keyed && { idempotencyKey: operation.id }), ...(hasty && { timeout: HASTY_MS }) };
    this.history.calls.push(call);
    const answered = (answer: Answer): void => {
      call.answer = answer;
      program.seen = Math.max(program.seen, answer.position);
      if (operation.kind === 'later')
        this.timers.push({ timer: answer.result as number, origin: operation.id });
      this.site.tell(
        `node ${program.node} acknowledges ${operation.id} (${operation.kind}) as entry ${answer.position}`,
      );
      this.site.events.happened('ack', program.node);
      // A client's next query sees this command.
      if (this.site.random.chance(0.1)) this.read(program);
      if (this.site.random.chance(0.3)) this.readElsewhere(program, operation, answer.position);
    };
    this.track(program.client.withOptions(options).change(operation), answered, (error) => {
      call.failure = {
        message: error.message,
        mayHaveTakenEffect: mayHaveTakenEffect(error),
        at: this.site.wall,
      };
      // Disconnected callers are remembered for ten minutes.
      if (error.message.includes('has forgotten this caller')) return this.site.skippedMs > 0;
      return EXPECTED_ERRORS.test(error.message) || (hasty && error.message.includes('no answer within'));
    });
    return call;
  }

  private read(program: Program): void {
    const { random } = this.site;
    const [view, linearizable] = [drawView(random), random.chance(0.5)];
    const floor = linearizable ? this.seen : program.seen;
    this.track(program.client.withOptions({ linearizable }).read(view), (answer) => {
      this.history.reads.push({ view, floor, answer });
      program.seen = Math.max(program.seen, answer.position);
    });
  }

  /** A plain query on any member of the ring sees a command that was just answered. */
  private readElsewhere({ node }: Program, operation: Operation, floor: number): void {
    const { cluster, random } = this.site;
    const ring = cluster.alive(node)?.view;
    if (ring === undefined || this.closed) return;
    const other = this.programs[random.pick(ring.members) - 1]!;
    if (cluster.alive(other.node)?.view?.ring.sequence !== ring.ring.sequence) return;
    const view: View = 'key' in operation ? { kind: 'row', key: operation.key } : drawView(random);
    this.query(other.node, view, floor);
  }

  private track<T>(
    call: Promise<T>,
    answered: (value: T) => void,
    isExpected?: (error: Error) => boolean,
  ): void {
    this.underway++;
    void call
      .then(answered, (error: Error) => isExpected?.(error) === true || this.failed(error))
      .finally(() => this.underway--);
  }

  private failed(error: Error): void {
    if (!this.closed) this.errors.push(error.message);
  }

  private follow({ node, client }: Program): void {
    const events: Answer[] = [];
    this.history.events.push(events);
    client.on('journalled', (event) => events.push(event));
    for (let n = 0; n < WATCHES_PER_PROGRAM; n++) this.watch(node, drawView(this.site.random));
  }

  private async ship({ id, attempt, use }: ActionContext, origin: string, failures: number): Promise<void> {
    const { cluster, code, events } = this.site;
    this.history.attempts.push({ origin, id });
    events.happened('action', cluster.actions.runs.at(-1)!.node);
    if (attempt <= failures) throw new Error('the carrier is busy');
    const shipped: Operation = { kind: 'shipped', id: `shipped ${origin}`, origin };
    await use(code[2]).withOptions({ idempotencyKey: id }).change(shipped);
  }
}
