import { loopbackNames } from '@coterie/config';
import type { ConfiguredNode, Logger, NodeEvent, Transport } from '@coterie/contract';

/** Logs each name for which the transport uses a loopback address, once. */
export class LoopbackWarning {
  private readonly logged = new Set<string>();

  constructor(
    private readonly nodes: () => readonly ConfiguredNode[],
    private readonly transport: Pick<Transport, 'addressOf'>,
    private readonly log: Logger,
  ) {}

  follow({ kind }: NodeEvent): void {
    if (kind !== 'synchronised') return;
    const found = loopbackNames(this.nodes(), (node, link) => this.transport.addressOf?.(node, link));
    for (const { message } of found) {
      if (!this.logged.has(message)) this.log.warn(`COTERIE_W_CONFIG_LOOPBACK: ${message}`);
      this.logged.add(message);
    }
  }
}
