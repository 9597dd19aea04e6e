import { type Client, value } from '@coterie/contract';
import { sharedSettings } from '../node-settings.js';
import type { Applied, Form } from '../form.js';
import type { Sender } from '../sender.js';
import type { Ports } from '../ports.js';
import type { Query } from '../queries.js';
import type { Replica } from '../replica.js';
import { refuse, reply } from '../replies.js';
import type { Version } from '../../definition/version.js';
import {
  MIGRATE_LINE,
  callsIn,
  encodeCheckedCommand,
  hasCalls,
  inBatches,
  type CallBatch,
  type QueryOutcome,
  type Step,
} from '../../wire/index.js';
import type { Importer } from './importer.js';
import type { Machine } from './machine.js';
import { OTHER_RESULTS, type ResultCheck } from './result-check.js';
import { validate } from './validation.js';

const IMPORTING = 'the state is being migrated to tables';

/** Every member runs every command on its copy of the `state`. */
export class StateForm implements Form {
  /** @param importer undefined unless the latest version has tables */
  constructor(
    private readonly versions: readonly Version[],
    private readonly replica: Replica,
    private readonly results: ResultCheck,
    private readonly importer: Importer | undefined,
    private readonly ports: Ports,
    private readonly sender: Sender,
  ) {}

  get stepVersion(): number {
    return this.agreedVersion.number;
  }

  get due(): number {
    return this.machine.due;
  }

  get contents(): object {
    return this.machine.started ? this.machine.state : this.agreedVersion.spec.state();
  }

  wake(): void {
    this.sender.send({ kind: 'tick', isBarrier: false });
  }

  submit(batch: CallBatch, client: Client): void {
    const { machine, importer, sender } = this;
    const { firstCall: first, oldestPending } = batch;
    const lines = callsIn(batch.lines);
    if (importer?.running === true) return refuse(client, first, lines.length, IMPORTING);
    // Which schemas count is not known until the migration has run.
    if (machine.version === undefined || machine.precedes(this.stepVersion))
      return refuse(client, first, lines.length);
    const outdated = this.replica.peers.codes.some(({ version }) => version > machine.version!.number);
    const validated: string[] = [];
    for (const line of lines) {
      const result =
        importer !== undefined && line === MIGRATE_LINE
          ? first + validated.length === oldestPending
            ? importer.request(machine)
            : undefined
          : encodeCheckedCommand(validate(line, machine.version, outdated));
      if (result === undefined) break;
      validated.push(result);
    }
    inBatches(validated, (text, from) =>
      sender.send({ kind: 'validated', firstCall: first + from, oldestPending, lines: text }, client),
    );
    // `migrate` has to be sent again too, but it may have had its effect.
    const next = validated.length + 1;
    if (next <= lines.length) refuse(client, first + next, lines.length - next, IMPORTING);
  }

  evaluate(queries: readonly Query[]): QueryOutcome[] | undefined {
    const { machine, agreedVersion } = this;
    if (machine.precedes(agreedVersion.number)) return undefined;
    for (const { watcher } of queries) watcher?.began();
    return queries.map(({ line }) => ({
      kind: 'answered',
      answer: machine.query(line, this.sender.now(), agreedVersion, sharedSettings(this.ports.Config)),
    }));
  }

  apply(step: Step): Applied | undefined {
    const { machine, importer, replica } = this;
    if (step.kind === 'ended') return replica.state.apply(step);
    if (step.kind === 'import') {
      const tables = importer?.delivered(step, machine);
      if (tables === undefined) return undefined;
      replica.adopt(tables);
      this.showConversion();
      this.ports.Logger.info('has migrated its state to tables');
      return { events: [], significant: true };
    }
    if (importer?.running === true) return step.kind === 'tick' ? { events: [] } : undefined;
    const { answers, events } = replica.state.apply(step);
    const result = this.results.add(machine.digest);
    const significant = machine.digest !== 0 || step.kind === 'shift';
    const client = hasCalls(step) ? this.ports.Sessions.client(step.session) : undefined;
    if (client === undefined || !hasCalls(step))
      return { events, significant, unknownCaller: answers === undefined };
    const answer = (safe: boolean): void => {
      const done = answers?.length ?? 0;
      const count = callsIn(step.lines).length;
      if (done > 0)
        reply(
          client,
          step.firstCall,
          result.differs ? answers!.map(() => OTHER_RESULTS) : answers!,
          safe,
          this.ports.Refusals,
        );
      if (done < count) refuse(client, step.firstCall + done, count - done);
    };
    return { events, significant, reply: answer };
  }

  atToken(): void {
    this.results.atToken();
  }

  /** Called when the ring has changed. */
  reset(): void {
    this.results.reset();
    this.importer?.reset();
  }

  /**
   * Tells `coterie status` what the engine still needs to run on tables: a new `definition`, or a call of `migrate`.
   * This is not reported as a problem, because the rollout that converts the engine waits until there are none.
   */
  showConversion(): void {
    const needs = this.importer === undefined ? 'definition' : 'migrate';
    if (this.replica.usesTables) this.stop();
    else this.ports.Database.set(this.conversionKey, value.string(needs));
  }

  stop(): void {
    this.ports.Database.delete(this.conversionKey);
  }

  private get conversionKey(): string {
    return `runtime.services.${this.versions.at(-1)!.spec.name}.unconverted`;
  }

  private get machine(): Machine {
    return this.replica.state.machine;
  }

  /** The latest version with `state` that all members have. */
  private get agreedVersion(): Version {
    const { wire } = this.ports.Cluster;
    return (
      this.versions.findLast(({ number, tables }) => number <= wire && tables === undefined) ??
      this.versions[0]!
    );
  }
}
