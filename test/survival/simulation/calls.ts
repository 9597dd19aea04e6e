import { CsError, empty, type Codec, type NodeId } from '@coterie/sdk';
import * as locks from '@coterie/engine-locks/messages';
import type { Frame, SimulatedClient, SimulatedCluster } from '@coterie/testkit';
import {
  LedgerRequest,
  SERVICE,
  Value,
  Values,
  definedLedger,
  isDefined,
  type LedgerClient,
  type LedgerKind,
} from '../ledger.js';
import type { VirtualTime } from './virtual-time.js';

const CALL_TIMEOUT_MS = 1500;
const DEFINITION = definedLedger(false);

/** Calls of programs on simulated nodes, each on a connection of its own. Undefined: a call has failed. */
export class SimulatedCalls {
  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly time: VirtualTime,
    private readonly kind: LedgerKind,
  ) {}

  /** Only `all` returns values. */
  ledger(
    node: NodeId,
    name: keyof typeof LedgerRequest,
    value?: string,
  ): Promise<readonly string[] | undefined> {
    if (isDefined(this.kind)) return this.defined(node, name, value);
    return this.connected(node, SERVICE, (client, settle) => {
      client.onFrame = (frame) =>
        settle(frame.error !== CsError.OK ? undefined : name === 'all' ? decode(Values, frame) : []);
      if (value === undefined) client.request(LedgerRequest[name], empty, undefined);
      else client.request(LedgerRequest[name], Value, value);
    });
  }

  client(node: NodeId): LedgerClient {
    return this.cluster.use(DEFINITION, node);
  }

  lock(node: NodeId): Promise<bigint | undefined> {
    return this.connected(node, locks.SERVICE, (client, settle) => {
      client.onFrame = (frame) => {
        if (frame.kind === 'response' && frame.error === CsError.OK) return;
        const granted = frame.kind === 'event' && frame.id === locks.LockEvent.granted;
        settle(granted ? decode(locks.Granted, frame).fence : undefined);
      };
      const claim = { number: 1, signal: 0n, mode: locks.Mode.exclusive, flags: 0, name: 'turn' };
      client.request(locks.LockRequest.claim, locks.Claim, claim);
    });
  }

  private async defined(node: NodeId, name: string, value?: string): Promise<readonly string[] | undefined> {
    let close = (): unknown => undefined;
    const answer = await this.connected<readonly string[]>(node, SERVICE, (client, settle) => {
      const ledger = client.use(DEFINITION);
      close = () => ledger.close();
      ledger.call(name, ...(value === undefined ? [] : [value])).then(
        (values) => settle((values ?? []) as string[]),
        () => settle(undefined),
      );
    });
    close();
    return answer;
  }

  private async connected<T>(
    node: NodeId,
    service: number,
    call: (client: SimulatedClient, settle: (answer: T | undefined) => void) => void,
  ): Promise<T | undefined> {
    const client = this.cluster.alive(node)?.connect(service);
    if (!client?.connected) return undefined;
    const answer = await this.time.wait<T>(CALL_TIMEOUT_MS, (settle) => {
      client.onClosed = () => settle(undefined);
      call(client, settle);
    });
    client.disconnect();
    return answer;
  }
}

function decode<T>(codec: Codec<T>, { body }: Frame): T {
  const decoded = codec.decode(body, 0, body.byteLength);
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.value;
}
