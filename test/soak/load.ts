import { randomInt } from 'node:crypto';
import { remote } from '@coterie/http/client';
import { type Deployment, NAME, NODES, TOKEN } from '@coterie/test-support/members/deployment';
import type { plugin } from './engine.js';
import { Pacer } from './pacer.js';
import type { Tally } from './tally.js';
import { dropStream, Line, lock, talk, visit } from './visits.js';
import { checkBalance, churn, listen, scheduleAction, TIMEOUT_MS, watch, Writer } from './work.js';
import type { Client } from './work.js';

/** All work on one cluster from outside, through clients that live for the whole run and through short connections. */
export class Load {
  readonly writers: Writer[] = [];
  private readonly pacer: Pacer;
  private readonly http: Client;

  constructor(deployment: Deployment, tally: Tally, rate: number) {
    const pacer = (this.pacer = new Pacer(tally, rate));
    const urls = NODES.map((node) => deployment.url(node));
    this.http = remote<typeof plugin>({ engine: NAME, urls, token: TOKEN, timeout: TIMEOUT_MS });
    const sockets = NODES.map((node) => deployment.client(node, TIMEOUT_MS) as Client);
    const anySocket = (): Client => sockets[randomInt(sockets.length)]!;

    for (const [index, client] of [...sockets, this.http].entries()) {
      const via = client === this.http ? 'http' : 'socket';
      const writer = this.writer(`client ${index}`);
      pacer.repeat(`${via} transfer`, 2, () => writer.transfer(client));
      pacer.repeat(`${via} churn`, 1, () => churn(client));
      pacer.repeat(`${via} query`, 2, () => checkBalance(client));
      pacer.repeat(`${via} action`, 0.5, () => scheduleAction(client));
      pacer.repeat(`${via} watch`, 0.5, () => watch(client));
      pacer.repeat(`${via} listener`, 0.5, () => listen(client));
      pacer.repeat('linearizable query', 0.5, () =>
        writer.verify(anySocket().withOptions({ linearizable: true })),
      );
    }
    const repeater = this.writer('repeater');
    pacer.repeat('idempotency key', 1, () => repeater.transferTwice(anySocket(), anySocket()));

    for (const node of NODES) {
      const line = (): Line => new Line(deployment.runDir(node));
      pacer.repeat('orderly visit', 0.3, () => visit(line(), false));
      pacer.repeat('abrupt visit', 0.3, () => visit(line(), true));
      pacer.repeat('dropped stream', 0.3, () => dropStream(deployment.url(node)));
      pacer.repeat('lock', 0.3, () => lock(line()));
      if (deployment.host === 'daemon') pacer.repeat('cpg', 0.5, () => talk(line()));
    }
  }

  async stop(): Promise<void> {
    await this.pacer.stop().finally(() => this.http.close());
  }

  private writer(name: string): Writer {
    const writer = new Writer(name);
    this.writers.push(writer);
    return writer;
  }
}
