import { CoterieError, CsError, empty, type NodeId } from '@coterie/sdk';
import {
  Channel,
  Connections,
  ServiceError,
  checkDaemonOptions,
  retry,
  type DaemonOptions,
} from '@coterie/sdk/client';
import { checkArgument, refuseUnknownOptions } from '@coterie/sdk/portable';
import './errors.js';
import {
  AdminRequest,
  ApplyAnswer,
  ApplyRequest,
  MAX_LENGTH,
  LocalFile,
  SERVICE,
  Stop,
  type ApplyOptions,
  type ApplyResult,
} from './wire.js';

export { comparable } from './stamp.js';
export type { ApplyOptions, ApplyResult, LocalFile, NodeChange } from './wire.js';

/** A client that changes corosync.conf on all nodes. Every method can throw the errors of `Connection.call`. */
export class AdminClient implements AsyncDisposable {
  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel,
  ) {}

  /**
   * Connects to the local daemon, or to the daemon or member that you specify.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect` of `@coterie/sdk/client`
   */
  static async connect(options: DaemonOptions = {}): Promise<AdminClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    const service = { service: SERVICE, requests: AdminRequest, plugin: '@coterie/engine-admin' };
    return new AdminClient(connections, await Channel.open(connections, service, signal));
  }

  /** Reads the local daemon's corosync.conf. Only root and the daemon's user may call this method or `apply`. */
  read(): Promise<LocalFile> {
    return this.channel.ask(AdminRequest.read, empty, undefined, LocalFile).catch(explainAccess);
  }

  /**
   * Validates a new corosync.conf on all ring members, and then installs and reloads it on either all of them or none.
   * The method increases `totem.config_version`, and stops the members that the new file does not list.
   * @throws CoterieError COTERIE_E_APPLY if the file is refused. The message lists all reasons.
   */
  async apply(text: string, options: ApplyOptions = {}): Promise<ApplyResult> {
    if (Buffer.byteLength(checkArgument('text', text, 'string')) > MAX_LENGTH)
      throw new CoterieError('COTERIE_E_APPLY', `the file has more than ${MAX_LENGTH / 1024} KiB`);
    refuseUnknownOptions(options, ['dryRun', 'force', 'overrideOwner', 'base']);
    const given = Object.entries(options).filter(([, value]) => value !== undefined);
    const request = { ...Object.fromEntries(given), text };
    const { failures, ...result } = await retry(
      () => this.channel.call(AdminRequest.apply, ApplyRequest, request, ApplyAnswer),
      // Long enough for a new ring to form.
      { timeout: 30_000 },
    ).catch((error: unknown) => {
      if (!(error instanceof ServiceError) || error.csError !== CsError.TRY_AGAIN) explainAccess(error);
      const message = 'another apply is running, or the ring keeps changing. Nothing has changed.';
      throw new CoterieError('COTERIE_E_APPLY', message, { cause: error });
    });
    if (failures.length > 0) throw new CoterieError('COTERIE_E_APPLY', failures.join('\n'));
    return result;
  }

  /**
   * Makes a ring member leave the ring and exit with code 0.
   * @throws ServiceError NOT_EXIST if the node is not in the ring or does not run this plugin
   */
  async stop(node: NodeId): Promise<void> {
    await retry(() => this.channel.call(AdminRequest.stop, Stop, { node }, empty));
  }

  async close(): Promise<void> {
    await this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function explainAccess(cause: unknown): never {
  if (!(cause instanceof ServiceError) || cause.csError !== CsError.ACCESS) throw cause;
  const message = 'only root and the user of the daemon may read or change its configuration';
  throw new CoterieError('COTERIE_E_APPLY', message, { cause });
}
