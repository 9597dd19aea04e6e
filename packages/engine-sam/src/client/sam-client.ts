import { empty } from '@coterie/sdk';
import {
  Channel,
  Connections,
  ServiceError,
  checkDaemonOptions,
  type DaemonOptions,
} from '@coterie/sdk/client';
import { Details, MoveProgram, Outdated, Program, Programs, SAM, SamRequest } from '../client-wire.js';
import type { Entry } from '../ledger.js';

export type SamClientOptions = DaemonOptions;

/** A supervised program, as its node knows it. */
export type ProgramEntry = Entry;

/** Lists, stops and starts the supervised programs of the local node. */
export class SamClient implements AsyncDisposable {
  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel,
  ) {}

  /**
   * Connects to the local daemon, or to the daemon or member that you specify.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect` of `@coterie/sdk/client`
   */
  static async connect(options: SamClientOptions = {}): Promise<SamClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    return new SamClient(connections, await Channel.open(connections, SAM, signal));
  }

  /**
   * Lists up to 1,000 supervised programs. The list includes programs that the daemon supervises, programs that use
   * this package, and programs that use libsam.
   */
  async list(): Promise<readonly ProgramEntry[]> {
    return (await this.survey()).programs;
  }

  /** @internal The result of {@link list}, and the singletons that are configured only on other nodes. */
  async survey(): Promise<{ programs: ProgramEntry[]; elsewhere: { id: string; node: number }[] }> {
    const { programs } = await this.channel.ask(SamRequest.list, empty, undefined, Programs);
    // A call hook may refuse this request, although it has allowed the list.
    const details = await unlessRefused(this.channel.ask(SamRequest.details, empty, undefined, Details));
    const byId = new Map(details?.programs.map((each) => [each.id, each]));
    const listed = programs.map((program) => {
      const { node = 0, lastOutput = '' } = byId.get(program.id) ?? {};
      return { ...program, ...(node !== 0 && { node }), ...(lastOutput !== '' && { lastOutput }) };
    });
    for (const { id } of programs) byId.delete(id);
    return { programs: listed, elsewhere: [...byId.values()].filter(({ node }) => node !== 0) };
  }

  /**
   * Stops a program, and resolves when it has exited. If the program has already failed, the method deletes its record.
   * @throws ServiceError NOT_EXIST if the id is unknown, NOT_SUPPORTED if libsam supervises the program, or
   * FAILED_OPERATION if the program's supervisor died in the meantime
   */
  async stop(id: string): Promise<void> {
    await this.channel.call(SamRequest.stop, Program, { id }, empty);
  }

  /**
   * Starts a program that is defined in the daemon's configuration and is not running.
   * @throws ServiceError NOT_EXIST if the id is unknown
   */
  async start(id: string): Promise<void> {
    await this.channel.call(SamRequest.start, Program, { id }, empty);
  }

  /**
   * Restarts a program that is defined in the daemon's configuration, or starts it if it is not running.
   * @throws ServiceError NOT_EXIST if the id is unknown, or BAD_OPERATION if the program is a singleton that is not on
   * this node
   */
  async restart(id: string): Promise<void> {
    await this.channel.call(SamRequest.restart, Program, { id }, empty);
  }

  /**
   * Returns true if corosync.conf or an `environment_file` contains errors, or has changed so that a reload would
   * restart this program. Returns false if the daemon cannot tell, for example because it does not supervise the program.
   */
  async isOutdated(id: string): Promise<boolean> {
    const answer = await unlessRefused(this.channel.ask(SamRequest.outdated, Program, { id }, Outdated));
    return answer?.outdated === 1;
  }

  /**
   * Moves a singleton to the node `to`, by default to the next standby node. The promise resolves when the program runs
   * on that node.
   *
   * The method throws a ServiceError with one of these codes:
   * - NOT_EXIST: no node has the singleton.
   * - BAD_OPERATION: there is no such standby node.
   * - EXIST: another move is in progress.
   * - NO_RESOURCES: the partition has no quorum.
   * - FAILED_OPERATION: the program did not start on the new node.
   */
  async move(id: string, to = 0): Promise<void> {
    await this.channel.call(SamRequest.move, MoveProgram, { id, to }, empty);
  }

  close(): Promise<void> {
    return this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function unlessRefused<T>(answer: Promise<T>): Promise<T | undefined> {
  return answer.catch((error: Error) => (error instanceof ServiceError ? undefined : Promise.reject(error)));
}
