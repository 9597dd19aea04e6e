import { Socket } from 'node:net';
import { CoterieError } from '@coterie/sdk';
import { bytesFrom } from '@coterie/sdk/client';
import { checkArgument } from '@coterie/sdk/portable';
import { Variable } from '../supervision/channel.js';
import { ownTime } from './time.js';

/** The number of health checks in each heartbeat timeout. */
const CHECKS_PER_INTERVAL = 3;

interface Question {
  resolve(data: string): void;
  reject(error: CoterieError): void;
}

/** The supervised side of a program, which `register` creates. */
export class Supervised {
  /** The number of this start of the program, from 1. */
  readonly instance: number;
  /** The heartbeat timeout in milliseconds after {@link start}; 0 for no limit. */
  readonly interval: number;
  private readonly socket: Socket;
  private readonly questions: Question[] = [];
  private rest = '';
  private started = false;
  private check: (() => unknown) | undefined;
  private readonly rhythm = ownTime.timer(() => void this.checkHealth());

  /**
   * @param environment has the variables of the supervisor. They are deleted, so that child processes do not use them
   */
  constructor(environment: NodeJS.ProcessEnv) {
    this.instance = Number(environment[Variable.instance]);
    this.interval = Number(environment[Variable.interval]);
    this.socket = new Socket({
      fd: Number(environment[Variable.descriptor]),
      readable: true,
      writable: true,
    });
    for (const name of Object.values(Variable)) delete environment[name];
    this.socket.setEncoding('utf8');
    this.socket.on('data', (text: string) => this.receive(text));
    this.socket.on('error', () => undefined);
    this.socket.once('close', () => this.lost());
    // The connection to the supervisor alone does not keep the program running.
    this.socket.unref();
  }

  /**
   * Begins supervision: from now on a missed heartbeat or any exit is a failure. If quorum is required, the promise
   * resolves once the node has it.
   */
  async start(): Promise<void> {
    await this.ask('start');
    this.started = true;
    if (this.check !== undefined) await this.checkHealth();
  }

  /** Ends supervision: the program may now stop its heartbeats, or exit. */
  async stop(): Promise<void> {
    this.started = false;
    this.rhythm.stop();
    await this.ask('stop');
  }

  /** Sends a heartbeat. After {@link start}, it is needed at least every {@link interval} milliseconds. */
  beat(): void {
    this.socket.write('beat\n');
  }

  /**
   * Sends heartbeats by health checks. After {@link start}, `check` is called three times in each interval. If it
   * returns false or throws, or does not finish within the interval, the program counts as silent.
   */
  healthCheck(check: () => unknown): void {
    if (this.interval === 0) {
      throw new CoterieError(
        'COTERIE_E_SAM_INTERVAL',
        'health checks need an interval: register({ interval })',
      );
    }
    this.check = checkArgument('check', check, 'function');
    if (this.started) void this.checkHealth();
  }

  /** Kills this process without a warning, and records it as failed. It is not restarted, whatever the policy is. */
  markFailed(): void {
    this.socket.write('failed\n');
  }

  /** Sets the signal that asks this process to end. The default is SIGTERM. */
  async setWarnSignal(signal: NodeJS.Signals): Promise<void> {
    await this.ask(`warn ${checkArgument('signal', signal, 'string')}`);
  }

  /** Stores up to 1 MiB of data for later instances. A string is stored as UTF-8. Undefined deletes the data. */
  async store(data: string | ArrayBufferView | ArrayBuffer | undefined): Promise<void> {
    await this.ask(`store ${Buffer.from(bytesFrom('data', data ?? '')).toString('base64')}`);
  }

  /** Returns the data that this or an earlier instance has stored last. */
  async restore(): Promise<Uint8Array | undefined> {
    const data = await this.ask('load');
    return data === '' ? undefined : Buffer.from(data, 'base64');
  }

  private async checkHealth(): Promise<void> {
    this.rhythm.stop();
    const { check } = this;
    if (check === undefined || !this.started) return;
    try {
      // A check that never finishes counts as silence, like an event loop that is blocked.
      if ((await check()) !== false) this.beat();
    } catch {
      // The check has failed. The supervisor notices the silence.
    }
    if (this.started) this.rhythm.start(this.interval / CHECKS_PER_INTERVAL);
  }

  private ask(question: string): Promise<string> {
    return new Promise((resolve, reject) => {
      this.questions.push({ resolve, reject });
      this.socket.ref();
      this.socket.write(`${question}\n`);
    });
  }

  private receive(text: string): void {
    const lines = (this.rest + text).split('\n');
    this.rest = lines.pop() ?? '';
    for (const line of lines) {
      const question = this.questions.shift();
      const [answer, ...words] = line.split(' ');
      if (answer === 'ok') question?.resolve(words.join(' '));
      else
        question?.reject(
          new CoterieError('COTERIE_E_SAM_REFUSED', `the supervisor refuses: ${words.join(' ')}`),
        );
    }
    if (this.questions.length === 0) this.socket.unref();
  }

  /**
   * Without its supervisor this process could be neither restarted nor stopped, so it exits as if it had been asked to.
   */
  private lost(): void {
    const gone = new CoterieError('COTERIE_E_SAM_LOST', 'the supervisor is gone');
    for (const { reject } of this.questions.splice(0)) reject(gone);
    process.kill(process.pid, 'SIGTERM');
  }
}
