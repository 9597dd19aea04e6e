import assert from 'node:assert/strict';
import { request } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ROOT, until } from '@coterie/test-support';
import type { Containers } from '@coterie/test-support/members/containers';
import { KEY, type MemberProgram, PATIENCE } from '@coterie/test-support/members/member-program';

export const HOSTS = 7;
const CUSTOMERS = 3;

export interface Answer {
  /** 0: there was no answer. */
  readonly status: number;
  readonly body: string;
}

/** One replica of the shop. */
export class Pod {
  ready = false;
  /** It gets no further requests. */
  terminating = false;
  underway = 0;
  lastProbe = '';

  constructor(
    readonly host: number,
    readonly socketPath: string,
    readonly program: MemberProgram,
  ) {}

  ask(method: string, path: string): Promise<Answer> {
    return new Promise((resolve) => {
      const options = {
        socketPath: this.socketPath,
        method,
        path,
        agent: false,
        signal: AbortSignal.timeout(30_000),
      };
      const failed = (error: Error) => resolve({ status: 0, body: error.message });
      request(options, (response) => {
        let body = '';
        response.on('data', (bytes: Buffer) => (body += bytes.toString())).on('error', failed);
        response.on('end', () => resolve({ status: response.statusCode!, body }));
      })
        .on('error', failed)
        .end();
    });
  }

  signal(signal: NodeJS.Signals): void {
    process.kill(-this.program.child.pid!, signal);
  }

  async probe(): Promise<void> {
    for (; this.program.end === undefined; await sleep(400)) {
      const { status, body } = await this.ask('GET', '/readyz');
      [this.ready, this.lastProbe] = [status === 200, body];
    }
    this.ready = false;
  }

  /** As Kubernetes ends a pod with a `preStop` hook. */
  async terminate(): Promise<void> {
    this.terminating = true;
    await until(() => this.underway === 0, 'the end of its requests', PATIENCE);
    this.program.child.kill('SIGTERM');
    await until(
      () => this.program.end !== undefined,
      () => this.program.said,
      PATIENCE,
    );
    assert.equal(this.program.end, 0, this.program.said);
  }
}

/** Replicas of the shop in network namespaces, for faults that test/deployment/kubernetes cannot inject, and customers who order at the ready ones. */
export class ShopDeployment {
  /** By ordinal. */
  readonly pods = new Map<number, Pod>();
  readonly confirmed: string[] = [];
  readonly failed: Answer[] = [];
  private readonly all: Pod[] = [];
  private readonly volumes = new Map<number, string>();
  private customers: Promise<unknown> | undefined;
  // oxlint-disable-next-line no-unused-private-class-members -- it is the condition of a loop
  private open = false;

  /** @param program what new pods run */
  constructor(
    private readonly site: Containers,
    public program = join(ROOT, 'test/support/dist/members/checkpoints-shop.js'),
    private readonly environment: Readonly<Record<string, string>> = {},
  ) {}

  /** Starts a pod at another address than the last one had. @param replicas the length of its list */
  async start(ordinal: number, replicas: number, newVolume = false): Promise<Pod> {
    const { site, all, pods, volumes } = this;
    let host = all.at(-1)?.host ?? 0;
    do host = (host % HOSTS) + 1;
    while (all.some((pod) => pod.host === host && pod.program.end === undefined));
    if (newVolume || !volumes.has(ordinal))
      volumes.set(ordinal, join(site.app.folder, `volume-${all.length}`));
    const settings = {
      ...this.environment,
      SHOP_MEMBERS: Array.from({ length: replicas }, (_, n) => `shop-${n}.shop`).join(' '),
      SHOP_KEY: KEY,
      SHOP_DATA: volumes.get(ordinal),
      PORT: join(site.app.folder, `web-${all.length}`),
    };
    const shop = JSON.stringify(this.program);
    const code = `Object.assign(process.env, ${JSON.stringify(settings)});\nawait import(${shop});`;
    const pod = new Pod(host, settings.PORT, await site.start(host, `shop-${ordinal}`, code));
    all.push(pod);
    pods.set(ordinal, pod);
    this.publish();
    void pod.probe();
    return pod;
  }

  async stop(ordinal: number): Promise<void> {
    await this.pods.get(ordinal)!.terminate();
    this.pods.delete(ordinal);
    this.publish();
  }

  /** Replaces these pods one after the other, each when the last one is ready. */
  async roll(ordinals: readonly number[], replicas: number): Promise<void> {
    for (const ordinal of ordinals) {
      await this.stop(ordinal);
      await this.start(ordinal, replicas);
      await this.ready();
    }
  }

  ready(): Promise<void> {
    const pods = (): Pod[] => [...this.pods.values()];
    const said = (): string =>
      pods()
        .map(({ lastProbe, program }) => `${lastProbe}\n${program.said}`)
        .join('\n---\n');
    return until(
      () => pods().every(({ ready }) => ready),
      () => `all pods are ready:\n${said()}`,
      PATIENCE,
    );
  }

  /** Waits until some more orders are confirmed. */
  sells(): Promise<void> {
    const enough = this.confirmed.length + 10;
    return this.site.app.until(() => this.confirmed.length >= enough, 'further orders');
  }

  startLoad(): void {
    this.open = true;
    this.customers = Promise.all(Array.from({ length: CUSTOMERS }, (_, n) => this.customer(n)));
  }

  async stopLoad(): Promise<void> {
    this.open = false;
    await this.customers;
  }

  private async customer(turn: number): Promise<void> {
    for (; this.open; await sleep(120)) {
      const ready = this.all.filter((pod) => pod.ready && !pod.terminating);
      const pod = ready[turn++ % ready.length];
      if (pod === undefined) continue;
      pod.underway++;
      const answer = await pod.ask('POST', '/?item=tea');
      pod.underway--;
      if (answer.status === 201) this.confirmed.push(answer.body);
      else this.failed.push(answer);
    }
  }

  private publish(): void {
    this.site.publish(
      Object.fromEntries([...this.pods].map(([ordinal, { host }]) => [`shop-${ordinal}.shop`, [host]])),
    );
  }
}
