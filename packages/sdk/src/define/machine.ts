import { CoterieError } from '../coterie-error.js';
import { Agenda, type SavedAgenda } from './agenda.js';
import { Callers, acknowledge, keep, kept, type SavedCallers } from './callers.js';
import type { CommandContext, QueryContext, SettingValues } from './definition.js';
import { roll, stir, type Dice } from './dice.js';
import { readState, readValue, writeState, writeValue } from './values.js';
import type { Handler, Version } from './version.js';
import { StepKind, VALUE, WINDOW, failure, type Step } from './wire.js';

/** Timers that one step runs, so that a burst of them does not hold up the token. */
const TIMERS_AT_ONCE = 1000;
const FORMAT = 1;

/** What a machine gets from its node. Nothing that it returns reaches the state. */
export interface Surroundings {
  injected(version: Version): object;
  /** A handler has thrown. @param answered a caller gets the error */
  threw(where: string, error: unknown, answered: boolean): void;
}

export interface Outcome {
  /** For calls: a line for each. Undefined: the step was refused, and its calls have changed nothing. */
  readonly answers: readonly string[] | undefined;
  readonly events: readonly (readonly [name: string, line: string])[];
}

/** All but the author's state. It is JSON, on the first line of a snapshot. */
interface Head {
  readonly format: number;
  readonly version: number;
  readonly stuck: number;
  readonly now: number;
  readonly dice: Dice;
  readonly settings: SettingValues;
  readonly agenda: SavedAgenda;
  readonly callers: SavedCallers;
}

const NONE: readonly never[] = [];

/** The replicated state machine of a definition: the same steps lead to the same state, on any node and from a journal. */
export class Machine {
  /** The code that runs. Undefined: there has been no step yet. */
  version: Version | undefined;
  state: object = {};
  now = 0;
  /** As the members have agreed on them, without defaults. */
  settings: SettingValues = {};
  callers = new Callers();
  /** The commands of the last step that were refused or have thrown. */
  failures = 0;
  private agenda = new Agenda();
  private dice: Dice = [0x243f6a88, 0x13198a2e, 0x299f31d0, 1];
  /** The version whose migration has thrown. It is not tried again, because nodes with corrected code would diverge. */
  private stuck = 0;
  private context!: CommandContext<object>;
  /** Undefined: no command runs. */
  private caller: string | undefined;
  private events: [string, string][] = [];

  /**
   * @param versions in rising order
   * @throws CoterieError COTERIE_E_STATE_UNUSABLE for a snapshot of other versions
   */
  constructor(
    private readonly versions: readonly Version[],
    private readonly surroundings: Surroundings,
    snapshot?: string,
  ) {
    if (snapshot === undefined) return;
    const end = snapshot.indexOf('\n');
    const head = JSON.parse(snapshot.slice(0, end)) as Head;
    if (head.format !== FORMAT) throw unusable(`its state has format ${head.format}, of a later SDK`);
    ({ stuck: this.stuck, now: this.now, dice: this.dice, settings: this.settings } = head);
    this.agenda = new Agenda(head.agenda);
    this.callers = new Callers(head.callers);
    this.adopt(this.find(head.version), readState(snapshot.slice(end + 1)) as object);
  }

  /** @throws Error if the state is not plain data */
  snapshot(): string {
    const { version, stuck, now, dice, settings } = this;
    const [agenda, callers] = [this.agenda.save(), this.callers.save()];
    const head: Head = {
      format: FORMAT,
      version: version!.number,
      stuck,
      now,
      dice,
      settings,
      agenda,
      callers,
    };
    return `${JSON.stringify(head)}\n${writeState(this.state)}`;
  }

  /** When the next step has something to do, without any call. */
  get due(): number {
    return this.callers.gone.length > 0 ? this.now : (this.agenda.first?.due ?? Infinity);
  }

  /** Would a step that names this version migrate the state? */
  precedes(version: number): boolean {
    return this.version !== undefined && this.version.number < version && version > this.stuck;
  }

  apply(step: Step): Outcome {
    this.failures = 0;
    if (step.kind === StepKind.ended) {
      this.callers.end(step.session, this.now);
      return { answers: NONE, events: NONE };
    }
    this.now = Math.max(this.now, step.now);
    stir(this.dice, step.seed);
    if (this.version === undefined) this.begin(this.find(step.version));
    else if (this.precedes(step.version)) this.migrate(this.find(step.version));
    if (step.kind === StepKind.settings) this.configure(step.text);
    this.runGone();
    this.runTimers();
    const answers = this.perform(step);
    if (this.callers.gone.length > 0) this.runGone();
    const { events } = this;
    if (events.length === 0) return { answers, events: NONE };
    this.events = [];
    return { answers, events };
  }

  /** Returns the answer. `version` and `settings` count while there has been no step. */
  query(line: string, now: number, version: Version, settings: SettingValues): string {
    const code = this.version ?? version;
    const context: QueryContext<object> = {
      state: this.version === undefined ? version.spec.state() : this.state,
      now,
      settings:
        this.version === undefined ? { ...version.spec.settings, ...settings } : this.context.settings,
      ...this.surroundings.injected(code),
    };
    return this.answer(line, code, 'query', context);
  }

  private perform({ kind, session, first, floor, text }: Step): readonly string[] | undefined {
    const { callers, now } = this;
    if (kind === StepKind.attach) return callers.attach(text, session, first === 1, now) ? NONE : undefined;
    if (kind === StepKind.leave) callers.forget(callers.end(session, now) ?? '');
    if (kind !== StepKind.calls) return NONE;
    const record = callers.of(session);
    if (record === undefined || first < floor) return undefined;
    acknowledge(record, floor);
    // An earlier call was refused. The caller sends them again in their order.
    if (first > record.last + 1) return undefined;
    return text.split('\n', WINDOW).map((line, at) => {
      if (first + at <= record.last) return kept(record, first + at);
      const answer = this.command(line, record.id);
      keep(record, answer);
      return answer;
    });
  }

  private command(line: string, caller: string): string {
    this.caller = caller;
    const answer = this.answer(line, this.version!, 'command', this.context);
    this.caller = undefined;
    if (answer[0] !== VALUE) this.failures++;
    return answer;
  }

  private answer(line: string, version: Version, kind: 'command' | 'query', context: object): string {
    const answered = this.caller !== '';
    let name: unknown, args: unknown[], handler: Handler | undefined;
    try {
      [name, ...args] = readValue(line) as unknown[];
    } catch {
      return failure({ kind: 'INVALID', message: 'the call cannot be read, or is beyond the limits' });
    }
    try {
      handler = (kind === 'command' ? version.commands : version.queries).get(name as string);
      if (handler === undefined)
        throw new TypeError(`version ${version.number} is in force, and has no such ${kind}`);
      if (handler.check !== undefined) args = handler.check(args);
    } catch (error) {
      const where = `${version.spec.name}.${typeof name === 'string' ? name : '?'}`;
      if (!answered) this.surroundings.threw(`the timer for ${where}`, error, false);
      return failure({ kind: 'INVALID', message: `${where}: ${(error as Error).message}` });
    }
    try {
      const value = handler.run(context, ...args);
      if (value instanceof Promise) throw asynchronous(value);
      return answered ? VALUE + writeValue(value) : VALUE;
    } catch (error) {
      this.surroundings.threw(`${kind} ${name as string}`, error, answered);
      return failure({ kind: 'FAILED', ...describe(error) });
    }
  }

  private runGone(): void {
    for (const caller of this.callers.takeGone(this.now)) {
      this.caller = caller;
      try {
        this.version!.spec.gone?.(this.context);
      } catch (error) {
        this.surroundings.threw('gone', error, false);
      }
      this.caller = undefined;
    }
  }

  private runTimers(): void {
    const { agenda, now } = this;
    for (let left = TIMERS_AT_ONCE, later = agenda.next; left > 0; left--) {
      const timer = agenda.first;
      if (timer === undefined || timer.due > now || timer.id >= later) return;
      agenda.delete(timer.id);
      this.command(timer.line, '');
    }
  }

  private configure(text: string): void {
    try {
      this.settings = { ...(JSON.parse(text) as SettingValues) };
    } catch {
      return;
    }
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
        state = spec.upgrade!.migrate(readState(writeState(state)) as object);
        if (typeof state !== 'object' || state === null) throw new TypeError('it must return the new state');
      }
      this.adopt(target, readState(writeState(state)) as object);
    } catch (error) {
      this.stuck = target.number;
      this.surroundings.threw(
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
      ...this.surroundings.injected(version),
      state,
      settings: Object.freeze({ ...version.spec.settings, ...this.settings }),
      get now() {
        return now();
      },
      get caller() {
        return running();
      },
      random: () => (running(), roll(this.dice)),
      cancel: (timer: number) => (running(), this.agenda.delete(timer)),
      after: (milliseconds: number, ...call: [string, ...unknown[]]) => {
        running();
        if (!Number.isFinite(milliseconds))
          throw new RangeError(`after: ${String(milliseconds)} is not a delay`);
        if (!version.commands.has(call[0]))
          throw new TypeError(`after: there is no command ${String(call[0])}`);
        return this.agenda.add(this.now + Math.max(0, milliseconds), writeValue(call));
      },
      emit: (name: string, payload: unknown) => {
        running();
        if (!Object.hasOwn(version.spec.events ?? {}, name))
          throw new TypeError(`emit: "events" lacks ${name}`);
        this.events.push([name, writeValue([name, payload])]);
      },
    });
  }
}

export function unusable(message: string): CoterieError {
  return new CoterieError('COTERIE_E_STATE_UNUSABLE', message);
}

function asynchronous(promise: Promise<unknown>): TypeError {
  promise.catch(() => undefined);
  return new TypeError('a handler must not return a promise');
}

/** JavaScript can throw anything, also what has no text. */
export function describe(error: unknown): { message: string; name?: string; code?: string } {
  try {
    if (!(error instanceof Error)) return { message: String(error) };
    const { code } = error as { code?: unknown };
    return {
      message: String(error.message),
      name: String(error.name),
      ...(typeof code === 'string' && { code }),
    };
  } catch {
    return { message: 'an error without a message' };
  }
}
