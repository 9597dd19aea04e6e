import { crc32 } from 'node:zlib';
import { attempt } from '@coterie/contract';
import { withoutSecrets } from '../../handlers/guarded-settings.js';
import { Callers, MAX_UNREAD_CHARS, unreadChars, type SavedCallers } from '../callers.js';
import type { QueryContext, SettingValues } from '../../definition/spec.js';
import {
  effectsContext,
  failed,
  invoke,
  nameOf,
  resolve,
  succeeded,
  unusable,
  type Emitted,
  type Invocation,
  type HandlerEnvironment,
} from '../../handlers/invocation.js';
import { injectedForHandlers } from '../../handlers/side-effects.js';
import { Prefix } from '../../storage/keyspace.js';
import { PagedStore } from '../../storage/paged-store.js';
import { WriteSet } from '../../storage/write-set.js';
import { deleteTimer, firstTimer, nextTimerId, putTimer, timerOf } from '../../storage/timer-queue.js';
import type { Version } from '../../definition/version.js';
import {
  ANY_FAILURE,
  callsIn,
  decodeAnswer,
  decodeCheckedCommand,
  hasCalls,
  isSuccess,
  success,
  type Step,
} from '../../wire/index.js';
import { nextRandom, reseed, type PrngState } from './prng.js';
import { drain, flatten, unflatten } from './snapshot.js';

/** The maximum number of timers that one step runs, so that a burst of them does not hold up the token. */
const MAX_TIMERS_PER_STEP = 1000;
const MAX_WRITTEN_CHARS = 1024 * 1024;
const FORMAT = 1;
/** Set in every digest. Earlier journals have the number of failed commands in its place. */
const DIGEST_FLAG = 0x8000_0000;

export interface Outcome {
  /** One line for each call that has run. Undefined if the step was refused, and its calls have changed nothing. */
  readonly answers: readonly string[] | undefined;
  readonly events: readonly Emitted[];
}

/**
 * All but the author's state. It is JSON, on the first line of a snapshot, so these names belong to the stored format.
 */
interface Head {
  readonly format: number;
  readonly version: number;
  readonly stuck: number;
  readonly now: number;
  readonly provisional?: true;
  readonly dice: PrngState;
  readonly settings: SettingValues;
  readonly agenda: {
    readonly next: number;
    readonly timers: readonly (readonly [id: number, due: number, line: string])[];
  };
  readonly callers: SavedCallers;
}

const NONE: readonly never[] = [];

/**
 * The replicated state machine of a definition: the same steps lead to the same state, on any node and from a journal.
 */
export class Machine {
  /** The code that runs. Undefined before the first step. */
  version: Version | undefined;
  state: object = {};
  now = 0;
  isTimeProvisional = false;
  /** The settings on which the members have agreed, without defaults. */
  settings: SettingValues = {};
  readonly callers = new Callers();
  timers = new PagedStore();
  /** The digest of the answers and events of the last step, or 0 if it has run no handler. */
  digest = 0;
  private results: string[] = [];
  /** What the present step does to the timers. */
  private writes = new WriteSet(this.timers);
  private timerDue = Infinity;
  private prng: PrngState = [0x243f6a88, 0x13198a2e, 0x299f31d0, 1];
  /** The version whose migration has thrown. It is not tried again, because nodes with corrected code would diverge. */
  private failedVersion = 0;
  private ofQueries: { readonly version: Version; readonly injected: object } | undefined;
  private context!: QueryContext<object>;
  /** Undefined while no command runs. */
  private caller: string | undefined;
  private events: Emitted[] = [];

  /**
   * @param versions in rising order
   * @param admitsEffect returns whether a side effect in a command takes its course, instead of throwing
   */
  constructor(
    private readonly versions: readonly Version[],
    private readonly environment: HandlerEnvironment,
    private readonly admitsEffect: () => boolean,
  ) {}

  get started(): boolean {
    return this.version !== undefined;
  }

  /**
   * Loads a snapshot into a new machine.
   * @throws CoterieError COTERIE_E_STATE_UNUSABLE for a snapshot of an unknown format or version
   */
  *restore(snapshot: string): Generator<undefined, void> {
    const end = snapshot.indexOf('\n');
    const head = JSON.parse(snapshot.slice(0, end)) as Head;
    if (head.format !== FORMAT) throw unusable(`its state has format ${head.format}, of a later SDK`);
    const version = this.find(head.version);
    const state = yield* unflatten(snapshot.slice(end + 1));
    for (const [at, [id, due, line]] of head.agenda.timers.entries()) {
      putTimer(this.writes, { id, due, command: nameOf(line), line });
      if ((at + 1) % MAX_TIMERS_PER_STEP === 0) yield void this.commitTimers();
    }
    this.writes.put(Prefix.nextTimer, `${head.agenda.next}`);
    this.commitTimers();
    ({ stuck: this.failedVersion, now: this.now, dice: this.prng, settings: this.settings } = head);
    this.isTimeProvisional = head.provisional === true;
    this.callers.restore(head.callers);
    this.adopt(version, state);
  }

  /** Whether a digest from a journal matches the results of the last step. */
  hasResults(written: number): boolean {
    return (
      written ===
      (written >= DIGEST_FLAG ? this.digest : this.results.filter((result) => result === ANY_FAILURE).length)
    );
  }

  /** @throws Error if the state is not plain data */
  snapshot(): string {
    const { version, failedVersion, now, prng, settings } = this;
    const timers = Array.from(this.timers.scan(Prefix.timer), timerOf).map(
      ({ id, due, line }) => [id, due, line] as const,
    );
    const timerQueue = { next: nextTimerId(this.timers), timers };
    const callers = this.callers.save();
    const head: Head = {
      format: FORMAT,
      version: version!.number,
      stuck: failedVersion,
      now,
      ...(this.isTimeProvisional && { provisional: true }),
      dice: prng,
      settings,
      agenda: timerQueue,
      callers,
    };
    return `${JSON.stringify(head)}\n${drain(flatten(this.state))}`;
  }

  /** When background work, such as a timer or `gone`, next needs a step. */
  get due(): number {
    return this.callers.gone.length > 0 ? this.now : this.timerDue;
  }

  /** Whether a step that names this version would migrate the state. */
  precedes(version: number): boolean {
    return this.version !== undefined && this.version.number < version && version > this.failedVersion;
  }

  apply(step: Step): Outcome {
    this.results = [];
    this.digest = 0;
    if (step.kind === 'ended') {
      this.callers.end(step.session, this.now);
      return { answers: NONE, events: NONE };
    }
    this.now = Math.max(this.now, step.now);
    if (step.kind === 'shift') {
      this.shift(step.byMs);
      return { answers: NONE, events: NONE };
    }
    reseed(this.prng, step.seed);
    if (this.version === undefined) this.begin(this.find(step.version));
    else if (this.precedes(step.version)) this.migrate(this.find(step.version));
    if (step.kind === 'settings') this.configure(step.json);
    if (step.kind === 'provisional') this.isTimeProvisional = step.isProvisional;
    this.runGone();
    this.runTimers();
    const answers = this.perform(step);
    if (this.callers.gone.length > 0) this.runGone();
    this.commitTimers();
    const { events, results } = this;
    for (const [, line] of events) results.push(line);
    if (results.length > 0) this.digest = (crc32(results.join('\n')) | DIGEST_FLAG) >>> 0;
    if (events.length === 0) return { answers, events: NONE };
    this.events = [];
    return { answers, events };
  }

  /** Returns the answer. `version` and `settings` apply only before the first step. */
  query(line: string, now: number, version: Version, settings: SettingValues): string {
    const code = this.version ?? version;
    const context: QueryContext<object> = {
      state: this.version === undefined ? version.spec.state() : this.state,
      now,
      settings: withoutSecrets(
        this.version === undefined
          ? { ...version.spec.settings, ...settings }
          : (this.context.settings as SettingValues),
        code,
      ),
      ...this.injectedForQueries(code),
    };
    return this.answer(resolve(line, code, 'query', 'schema'), 'query', context);
  }

  private injectedForQueries(version: Version): object {
    if (this.ofQueries?.version !== version)
      this.ofQueries = { version, injected: injectedForHandlers(version, this.environment) };
    return this.ofQueries.injected;
  }

  private perform(step: Step): readonly string[] | undefined {
    if (!hasCalls(step)) return this.callers.apply(step, this.now) ? NONE : undefined;
    const lines = callsIn(step.lines);
    return this.callers.run(step.session, step, lines.length, (at, record) => {
      const line = lines[at]!;
      if (step.kind === 'calls') return this.command(line, record.id, true);
      if (record.size > MAX_UNREAD_CHARS && unreadChars(record, 0) > MAX_UNREAD_CHARS) return undefined;
      const checked = decodeCheckedCommand(line);
      if (checked.kind === 'refused') return checked.answer;
      return this.command(checked.call, record.id, checked.kind === 'unvalidated');
    });
  }

  private command(line: string, caller: string, validate: boolean): string {
    this.caller = caller;
    const answer = this.answer(
      resolve(line, this.version!, 'command', validate ? 'replica' : 'none'),
      'command',
      this.context,
    );
    this.caller = undefined;
    this.results.push(isSuccess(answer) ? answer : ANY_FAILURE);
    return answer;
  }

  private answer(call: Invocation | string, kind: 'command' | 'query', context: object): string {
    const answered = this.caller !== '';
    if (typeof call === 'string') {
      const refusal = answered ? undefined : decodeAnswer(call);
      if (refusal?.kind === 'failure') this.environment.threw('a timer', refusal.failure.message, false);
      return call;
    }
    try {
      const value = invoke(call, context);
      return answered ? succeeded(value) : success();
    } catch (error) {
      this.environment.threw(`${kind} ${call.name}`, error, answered);
      return failed(error, false);
    }
  }

  /** Moves the time, and all deadlines with it. */
  private shift(byMs: number): void {
    this.now += byMs;
    this.callers.shift(byMs);
    // The ring waits meanwhile, and to fill a new store is faster than to change each key.
    const earlier = this.timers;
    this.timers = new PagedStore();
    this.writes = new WriteSet(this.timers);
    this.writes.put(Prefix.nextTimer, `${nextTimerId(earlier)}`);
    for (const pair of earlier.scan(Prefix.timer)) {
      const { id, due, command, line } = timerOf(pair);
      putTimer(this.writes, { id, due: due + byMs, command, line });
    }
    this.commitTimers();
  }

  private commitTimers(): void {
    if (this.writes.bytes === 0) return;
    // A log entry has to fit into a chunk of the store, and one step may set any number of timers.
    let lines = [] as string[];
    let chars = 0;
    for (const line of this.writes.lines()) {
      lines.push(line);
      if ((chars += line.length) < MAX_WRITTEN_CHARS) continue;
      this.timers.apply(lines);
      [lines, chars] = [[], 0];
    }
    this.timers.apply(lines);
    this.writes = new WriteSet(this.timers);
    this.timerDue = firstTimer(this.timers)?.due ?? Infinity;
  }

  private runGone(): void {
    for (const caller of this.callers.takeGone(this.now)) {
      if (this.version!.spec.gone === undefined) continue;
      this.caller = caller;
      this.results.push(success());
      try {
        this.version!.spec.gone(this.context);
      } catch (error) {
        this.environment.threw('gone', error, false);
      }
      this.caller = undefined;
    }
  }

  private runTimers(): void {
    const { writes, now } = this;
    if (this.timerDue > now && writes.bytes === 0) return;
    for (let left = MAX_TIMERS_PER_STEP, later = nextTimerId(writes); left > 0; left--) {
      const timer = firstTimer(writes);
      if (timer === undefined || timer.due > now || timer.id >= later) return;
      deleteTimer(writes, timer.id);
      this.command(timer.line, '', true);
    }
  }

  private configure(text: string): void {
    const settings = attempt(() => ({ ...(JSON.parse(text) as SettingValues) }));
    if (settings === undefined) return;
    this.settings = settings;
    this.adopt(this.version!, this.state);
  }

  private begin(version: Version): void {
    this.adopt(version, version.spec.state());
  }

  /** Works on a copy, so that a migration that throws leaves the earlier version in force. */
  private migrate(target: Version): void {
    const from = this.version!.number;
    try {
      let state = this.state;
      for (const { number, spec } of this.versions) {
        if (number <= from || number > target.number) continue;
        state = spec.upgrade!.migrate(copyOf(state));
        if (typeof state !== 'object' || state === null) throw new TypeError('it must return the new state');
      }
      this.adopt(target, copyOf(state));
    } catch (error) {
      this.failedVersion = target.number;
      this.environment.threw(
        `version ${from} stays in force: the migration to ${target.number}`,
        error,
        false,
      );
    }
  }

  private find(number: number): Version {
    const found = this.versions.find((version) => version.number === number);
    if (found !== undefined) return found;
    const known = this.versions.map((version) => version.number).join(', ');
    throw unusable(`its state has version ${number}, and this node's code has ${known}`);
  }

  private adopt(version: Version, state: object): void {
    this.version = version;
    this.state = state;
    const running = (): string => {
      if (this.caller === undefined)
        throw new TypeError('the context is used after its command has returned');
      return this.caller;
    };
    const now = (): number => this.now;
    this.context = Object.freeze({
      ...injectedForHandlers(version, this.environment, this.admitsEffect),
      state,
      // The defaults of secrets stay, because a command must have the same result on members of 0.1.10.
      settings: Object.freeze({ ...version.spec.settings, ...this.settings }),
      get now() {
        return now();
      },
      get caller() {
        return running();
      },
      random: () => (running(), nextRandom(this.prng)),
      ...effectsContext(
        version,
        this.environment,
        () => (running(), { now: this.now, writes: this.writes, events: this.events }),
      ),
    });
  }
}

function copyOf(state: object): object {
  return drain(unflatten(drain(flatten(state))));
}
