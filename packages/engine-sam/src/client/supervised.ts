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

/** The interface through which a supervised program communicates with its supervisor. `register` returns it. */
export class Supervised {
  /**
   * The number of times that the program has been started, including this time. The first instance has the number 1.
   */
  readonly instance: number;
  /** The heartbeat timeout that applies after {@link start}, in milliseconds. 0 means that there is no timeout. */
  readonly interval: number;
  private readonly socket: Socket;
  private readonly questions: Question[] = [];
  private rest = '';
  private started = false;
  private check: (() => unknown) | undefined;
  private readonly rhythm = ownTime.timer(() => void this.checkHealth());

  /**
   * @param environment contains the variables that the supervisor has set. The constructor deletes these variables, so
   * that child processes do not use them.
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
   * Starts supervision. From then on, a missed heartbeat or any exit counts as a failure. If the program requires
   * quorum, the promise resolves once the node has quorum.
   */
  async start(): Promise<void> {
    await this.ask('start');
    this.started = true;
    if (this.check !== undefined) await this.checkHealth();
  }

  /** Ends supervision. The program may then stop sending heartbeats, or exit. */
  async stop(): Promise<void> {
    this.started = false;
    this.rhythm.stop();
    await this.ask('stop');
  }

  /**
   * Sends a heartbeat. After {@link start}, the program must call this method at least every {@link interval}
   * milliseconds.
   */
  beat(): void {
    this.socket.write('beat\n');
  }

  /**
   * Sends heartbeats automatically for as long as a health check passes. After {@link start}, `check` is called three
   * times per interval. If it returns false, throws, or does not finish within the interval, the program counts as
   * having missed its heartbeat.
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

  /**
   * Kills this process without a warning signal, and records the program as failed. The program is not restarted,
   * regardless of the policy.
   */
  markFailed(): void {
    this.socket.write('failed\n');
  }

  /** Sets the signal that asks this process to end. The default is SIGTERM. */
  async setWarnSignal(signal: NodeJS.Signals): Promise<void> {
    await this.ask(`warn ${checkArgument('signal', signal, 'string')}`);
  }

  /**
   * Stores up to 1 MiB of data that later instances of the program can restore. A string is stored as UTF-8. Pass
   * undefined to delete the data.
   */
  async store(data: string | ArrayBufferView | ArrayBuffer | undefined): Promise<void> {
    await this.ask(`store ${Buffer.from(bytesFrom('data', data ?? '')).toString('base64')}`);
  }

  /** Returns the data that was most recently stored by this instance of the program or by an earlier instance. */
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
