import { empty } from '@coterie/sdk';
import {
  Channel,
  Connections,
  ServiceError,
  checkDaemonOptions,
  type DaemonOptions,
} from '@coterie/sdk/client';
import { Details, MoveProgram, Outdated, Program, Programs, SERVICE, SamRequest } from '../client-wire.js';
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

  /** @throws CoterieError COTERIE_E_CLIENT_*, as `connect` of the SDK */
  static async connect(options: SamClientOptions = {}): Promise<SamClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    return new SamClient(
      connections,
      await Channel.open(
        connections,
        { service: SERVICE, requests: SamRequest, plugin: '@coterie/engine-sam' },
        signal,
      ),
    );
  }

  /** Lists the programs of the daemon, those that use this package, and those that use libsam; at most 1000. */
  async list(): Promise<readonly ProgramEntry[]> {
    return (await this.survey()).programs;
  }

  /** @internal The result of {@link list}, and the singletons that are configured only on other nodes. */
  async survey(): Promise<{ programs: ProgramEntry[]; elsewhere: { id: string; node: number }[] }> {
    const { programs } = await this.channel.ask(SamRequest.list, empty, undefined, Programs);
    const details = await this.channel
      .ask(SamRequest.details, empty, undefined, Details)
      .catch((error: unknown) => {
        // A daemon of an earlier release refuses the request.
        if (error instanceof ServiceError) return undefined;
        throw error;
      });
    const byId = new Map(details?.programs.map((each) => [each.id, each]));
    const listed = programs.map((program) => {
      const { node = 0, lastOutput = '' } = byId.get(program.id) ?? {};
      return { ...program, ...(node !== 0 && { node }), ...(lastOutput !== '' && { lastOutput }) };
    });
    for (const { id } of programs) byId.delete(id);
    return { programs: listed, elsewhere: [...byId.values()].filter(({ node }) => node !== 0) };
  }

  /**
   * Ends a program, and resolves when it is gone. For a program that has failed, this deletes the record. Throws
   * ServiceError with NOT_EXIST for an unknown id, NOT_SUPPORTED if libsam supervises the program, and FAILED_OPERATION
   * if its supervisor died meanwhile.
   */
  async stop(id: string): Promise<void> {
    await this.channel.call(SamRequest.stop, Program, { id }, empty);
  }

  /**
   * Starts a program of the daemon's configuration that does not run. Throws ServiceError with NOT_EXIST for an unknown
   * id.
   */
  async start(id: string): Promise<void> {
    await this.channel.call(SamRequest.start, Program, { id }, empty);
  }

  /**
   * Ends a program of the daemon's configuration if it runs, and starts it. Throws ServiceError with NOT_EXIST for an
   * unknown id, and BAD_OPERATION for a singleton that is not on this node.
   */
  async restart(id: string): Promise<void> {
    await this.channel.call(SamRequest.restart, Program, { id }, empty);
  }

  /**
   * Whether corosync.conf or an `environment_file` has errors, or has changed in a way for which a reload restarts this
   * program. False if the daemon cannot tell, as one of an earlier release.
   */
  async isOutdated(id: string): Promise<boolean> {
    try {
      return (await this.channel.ask(SamRequest.outdated, Program, { id }, Outdated)).outdated === 1;
    } catch (error) {
      if (error instanceof ServiceError) return false;
      throw error;
    }
  }

  /**
   * Moves a singleton to a node, by default to the next standby, and resolves when it runs there. Throws ServiceError
   * with NOT_EXIST if no node has it, BAD_OPERATION if there is no such standby, EXIST during another move,
   * NO_RESOURCES without quorum, and FAILED_OPERATION if it has not started there.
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
