import { CoterieError, type ErrorCode } from '@coterie/sdk';
import { useReservedConnections } from '@coterie/sdk/client';
import { printableJson } from '@coterie/sdk/portable';
import { Args, Flags, Command as OclifCommand, ux } from '@oclif/core';
import type { Input, ParserOutput } from '@oclif/core/interfaces';
import { runDirOf, type OnSkipped } from './daemon.js';
import { whenHung } from './hang.js';
import { outputWritten } from './output.js';
import { paint } from './paint.js';
import { withCause } from './unreachable.js';

/** The exit code of a read-only command when the node is not quorate. */
export const NOT_QUORATE = 2;

const MAX_U32 = 0xffff_ffff;

type Values = Record<string, unknown>;

/** A node id or a number of votes. */
export const numberArg = Args.custom<number>({
  parse: async (text) => {
    const number = /^\d{1,10}$/.test(text) ? Number(text) : 0;
    if (number >= 1 && number <= MAX_U32) return number;
    throw new CoterieError('COTERIE_E_USAGE', `"${text}" is not a number from 1 to ${MAX_U32}`);
  },
});

/**
 * The base class for commands. It extends oclif's `Command`, and with `--json` prints an error as
 * `{ error: { code, message } }`.
 */
export abstract class Command extends OclifCommand {
  readonly #ended = new AbortController();

  /**
   * Makes this process exit with the error COTERIE_E_CLIENT_TIMEOUT if the daemon stops responding. Use this method in
   * read-only commands. Returns `runDir` unchanged.
   */
  protected exitIfHung(runDir: string): string {
    void whenHung(runDir, this.#ended.signal).then(async (error) => {
      if (this.jsonEnabled()) this.logJson(this.toErrorJson(error));
      else process.stderr.write(`${paint.bad(error.code)}: ${error.message}\n`);
      await outputWritten();
      process.exit(1);
    });
    return runDir;
  }

  /** oclif's parsers of arguments, such as `Args.integer`, throw a plain `Error`, which would count as a defect. */
  protected override parse<F extends Values, B extends Values, A extends Values>(
    options?: Input<F, B, A>,
    argv?: string[],
  ): Promise<ParserOutput<F, B, A>> {
    return super.parse(options, argv).catch((error: Error) => {
      const isUsage = error?.constructor === Error && errorCode(error) === undefined;
      throw isUsage ? new CoterieError('COTERIE_E_USAGE', error.message, { cause: error }) : error;
    });
  }

  /** Prints a value as JSON. It also escapes terminal control characters that `JSON.stringify` leaves unescaped. */
  protected override logJson(json: unknown): void {
    const lines = (JSON.stringify(json, undefined, 2) ?? '').split('\n');
    ux.stdout(lines.map(printableJson).join('\n'));
  }

  protected override finally(error: Error | undefined): Promise<unknown> {
    this.#ended.abort();
    return super.finally(error);
  }

  protected override toErrorJson(error: unknown): unknown {
    return {
      error: { code: errorCode(error), message: error instanceof Error ? error.message : String(error) },
    };
  }
}

/** The base class for commands that connect to a daemon on this machine. It adds the flags `--run-dir` and `--node`. */
export abstract class DaemonCommand extends Command {
  static override baseFlags = {
    'run-dir': Flags.string({
      summary:
        "Run folder of the daemon; default: $COTERIE_RUN_DIR if set, otherwise the folder of a running development cluster, otherwise the folder of this machine's node, such as /run/coterie",
      helpGroup: 'DAEMON',
      helpValue: 'FOLDER',
    }),
    node: Flags.integer({
      summary: "Node of this project's development cluster to connect to; default: the first running node",
      min: 1,
      helpGroup: 'DAEMON',
      helpValue: 'ID',
    }),
  };

  /**
   * Set this property to true if the command changes nothing. If several clusters run on this machine, a read-only
   * command may choose one of them, whereas any other command refuses to guess. A read-only command may also use the
   * connections that a daemon reserves for administrators when it has reached its connection limit.
   */
  protected readOnly = false;

  #runDir: string | undefined;

  protected runDir(
    flags: { 'run-dir'?: string | undefined; node?: number | undefined },
    skipped: OnSkipped = reportSkipped,
  ): string {
    if (this.readOnly) useReservedConnections();
    this.#runDir = runDirOf(
      { runDir: flags['run-dir'], node: flags.node, writes: !this.readOnly },
      process.cwd(),
      skipped,
    );
    return this.#runDir;
  }

  protected override catch(error: Error): Promise<unknown> {
    // The command line may have to ask this daemon why it has refused a request.
    if (error instanceof CoterieError) Object.assign(error, { runDir: this.#runDir });
    return super.catch(this.#runDir === undefined ? error : withCause(error, this.#runDir));
  }
}

function reportSkipped(nodes: readonly number[], instead: number): void {
  const stopped = nodes.length > 1 ? `nodes ${nodes.join(', ')} are` : `node ${nodes.join()} is`;
  process.stderr.write(`${paint.quiet(`${stopped} not running: using node ${instead} instead`)}\n`);
}

/**
 * Checks that a text fits into a message to the daemon.
 * @param what the name of the text, for the error message
 * @param bytes the maximum length in bytes of UTF-8
 * @throws CoterieError COTERIE_E_USAGE if the text is too long
 */
export function checkLength(what: string, text: string, bytes: number): void {
  const length = Buffer.byteLength(text);
  if (length > bytes) {
    throw new CoterieError('COTERIE_E_USAGE', `${what} has ${length} bytes, and the limit is ${bytes}`);
  }
}

/**
 * Returns the code of an error that the user or the cluster caused. Returns undefined for any other error, which
 * indicates a bug in the command.
 */
export function errorCode(error: unknown): ErrorCode | undefined {
  if (error instanceof CoterieError) return error.code;
  // An error of any copy of oclif.
  return error instanceof Error && 'oclif' in error ? 'COTERIE_E_USAGE' : undefined;
}
