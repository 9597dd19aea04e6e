import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { freeTcpPort, freeUdpPorts, until } from '@coterie/test-support';
import { KEY, PATIENCE, type MemberProgram } from '@coterie/test-support/members/member-program';
import type { Project } from './project.js';

interface Mail {
  readonly body: string;
  readonly key: unknown;
}

/** Running replicas of the page's job queue, and the mail service to which their actions post. */
export class Site {
  readonly mails: Mail[] = [];
  /** While this is true, the mail service does not answer, so the actions keep running. */
  isMailerStuck = false;
  readonly replicas: MemberProgram[] = [];
  private readonly ports: number[] = [];
  private readonly history: MemberProgram[] = [];
  private variables: NodeJS.ProcessEnv = {};
  private readonly mailer = createServer((request, response) => {
    text(request).then(
      (body) => {
        this.mails.push({ body, key: request.headers['idempotency-key'] });
        if (!this.isMailerStuck) response.end();
      },
      // The test has killed the sender.
      () => response.destroy(),
    );
  }).unref();

  /** @param command starts one replica */
  constructor(
    private readonly project: Project,
    private readonly command: string,
  ) {}

  /** The output of all replicas that have run. */
  get said(): string {
    return this.history.map(({ said }) => said).join('\n---\n');
  }

  /** Starts the replicas, without waiting for them. */
  async launch(size: number): Promise<void> {
    await once(this.mailer.listen(0, '127.0.0.1'), 'listening');
    this.variables = {
      MEMBERS: (await freeUdpPorts(size)).map((port) => `127.0.0.1:${port}`).join(' '),
      KEY,
      DATA: mkdtempSync(join(this.project.parent, 'data-')),
      MAILER: `http://127.0.0.1:${(this.mailer.address() as AddressInfo).port}/`,
      HOST: '127.0.0.1',
      HOSTNAME: '127.0.0.1',
    };
    for (let replica = 0; replica < size; replica++) {
      this.ports.push(await freeTcpPort());
      this.startReplica(replica);
    }
  }

  async start(size: number): Promise<this> {
    await this.launch(size);
    await this.ready();
    return this;
  }

  startReplica(replica: number): void {
    const variables = { ...this.variables, PORT: `${this.ports[replica]}` };
    this.replicas[replica] = this.project.start(`exec ${this.command}`, variables);
    this.history.push(this.replicas[replica]);
  }

  /** Returns the exit code, or the signal that has ended the replica. */
  stopReplica(replica: number, signal: NodeJS.Signals): Promise<number | string> {
    this.replicas[replica]!.child.kill(signal);
    return this.replicas[replica]!.ended();
  }

  async ready(): Promise<void> {
    for (const replica of this.ports.keys())
      await this.until(
        async () => (await this.fetch(replica, '/readyz').catch(() => undefined))?.status === 200,
        `the readiness of replica ${replica}`,
      );
  }

  /** Adds a job, and returns its id. */
  async add(replica: number, to: string): Promise<string> {
    const headers = { 'content-type': 'application/json' };
    const response = await this.fetch(replica, '/jobs', {
      method: 'POST',
      headers,
      body: JSON.stringify({ to }),
    });
    assert.ok(response.ok, this.said);
    return ((await response.json()) as { id: string }).id;
  }

  /** Waits until this replica reports that the job is done. */
  sent(replica: number, id: string): Promise<void> {
    const find = async () => (await (await this.fetch(replica, `/jobs?id=${id}`)).json()) as object;
    return this.until(async () => 'sentAt' in (await find()), `the end of job ${id}`);
  }

  /** Runs a job to its end, and returns the text of its mail. */
  async mail(to: string): Promise<string | undefined> {
    await this.sent(this.ports.length - 1, await this.add(0, to));
    return this.mails.at(-1)?.body;
  }

  until(condition: () => boolean | Promise<boolean>, what: string): Promise<void> {
    return until(condition, () => `${what}:\n${this.said}`, 2 * PATIENCE, 100);
  }

  fetch(replica: number, path: string, init?: RequestInit): Promise<Response> {
    return fetch(`http://127.0.0.1:${this.ports[replica]}${path}`, init);
  }
}

/** Checks that a development server runs the new code after an edit of a module that the engine imports. */
export async function assertReloads(project: Project, site: Site): Promise<void> {
  const first = await site.add(0, 'ann');
  await site.sent(0, first);
  const restore = project.edit('src/lib/server/mail.ts', 'Welcome', 'Hello');
  try {
    await site.until(async () => (await site.mail('bob')) === 'Hello, bob', 'a mail from the new code');
  } finally {
    restore();
  }
  await site.sent(0, first);
  assert.doesNotMatch(site.said, /COTERIE_(E_|W_MEMBER_CODE)/);
}

/** Makes each mail name the process that has sent it. */
export function reportProcess(project: Project): () => void {
  return project.edit('src/lib/server/mail.ts', 'Welcome, ${to}', 'Welcome, ${to} from ${process.pid}');
}

/** Checks that no server has run an action itself, as it would if a child process could not import the engine. */
export function assertRanInChildren({ mails, replicas }: Site): void {
  assert.notEqual(mails.length, 0);
  const servers = replicas.map(({ child }) => child.pid);
  for (const { body } of mails) assert.ok(!servers.includes(Number(/ from (\d+)$/.exec(body)![1])), body);
}
