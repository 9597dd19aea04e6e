import { dirname } from 'node:path';
import type { LoggingSettings, LogLevel, SubsystemLogging } from '@coterie/config';
import { CoterieError, type Logger } from '@coterie/contract';
import { makeFolderSync, waitAtMost } from '@coterie/contract/internal';
import { RecentLines } from './recent-lines.js';
import { systemClock } from '../clock.js';
import { isJournal } from './journal.js';
import { LineFile, isOfDisk } from './line-file.js';
import { logLine, logText } from './log-line.js';
import { SystemLog } from './system-log.js';

/** The rank of each level. Syslog has these levels, and {@link Logger} some of them. */
const WEIGHTS: Readonly<Record<LogLevel, number>> = {
  trace: 10,
  debug: 20,
  info: 30,
  notice: 35,
  warning: 40,
  error: 50,
  crit: 60,
  alert: 61,
  emerg: 62,
};

/** For each method of {@link Logger}: the name of the level, its rank and its syslog priority. */
const METHODS = {
  trace: { name: 'trace', weight: WEIGHTS.trace, priority: 7 },
  debug: { name: 'debug', weight: WEIGHTS.debug, priority: 7 },
  info: { name: 'info', weight: WEIGHTS.info, priority: 6 },
  notice: { name: 'notice', weight: WEIGHTS.notice, priority: 5 },
  warn: { name: 'warning', weight: WEIGHTS.warning, priority: 4 },
  error: { name: 'error', weight: WEIGHTS.error, priority: 3 },
} as const;

const STDERR = 'standard error';

/** Milliseconds that the last lines have when the daemon ends. */
const CLOSE_TIMEOUT_MS = 1000;

interface Entry {
  /** The name of the level. */
  readonly name: string;
  /** The rank of the level. */
  readonly weight: number;
  /** Syslog's number of the level. */
  readonly priority: number;
  readonly text: string;
}

interface Sink {
  /** The path of the file. Absent for the system log, which takes the lines of several programs. */
  readonly path?: string;
  readonly level: (subsystem: SubsystemLogging) => LogLevel;
  /** @param line the entry in corosync's format */
  write(line: string, entry: Entry): void;
  /** Writes the waiting lines at once. */
  flush?(): void;
  /** Writes nothing until `before` is settled. */
  follow?(before: Promise<void>): void;
  close(): Promise<void>;
}

/** The targets of one `logging` section. */
class Output {
  private readonly sinks: Sink[] = [];
  private readonly complaints = new Set<string>();

  /** @throws CoterieError COTERIE_E_LOG_FILE */
  constructor(
    readonly settings: LoggingSettings,
    foreground: boolean,
    recent: RecentLines,
  ) {
    this.sinks.push({
      level: ({ level }) => level,
      // `coterie logs` knows no level `notice`, and would skip these lines.
      write: (_, { name, text }) => recent.add(name === 'notice' ? 'info' : name, text),
      close: () => Promise.resolve(),
    });
    const { toStderr, toLogfile, logfile, toSyslog, syslogFacility } = settings;
    // The journal also gets what goes to the system log, and would show each line twice.
    const twice = toSyslog && isJournal(process.stderr.fd);
    if (toStderr && foreground && !twice) this.addFile(undefined, ({ level }) => level);
    if (toLogfile && logfile !== undefined) this.addFile(logfile, ({ logfileLevel }) => logfileLevel);
    if (!toSyslog) return;
    const log = new SystemLog(syslogFacility, (why) => this.complain(why));
    this.sinks.push({
      level: ({ syslogLevel }) => syslogLevel,
      write: (line, { priority }) => log.write(line, priority),
      close: () => log.close(),
    });
  }

  /** For each target, the rank that a line of the subsystem needs to go there. */
  thresholds(tag: string): number[] {
    const subsystem = this.settings.subsystems.get(tag) ?? this.settings;
    return this.sinks.map(({ level }) => WEIGHTS[level(subsystem)]);
  }

  write(thresholds: readonly number[], entry: Entry): void {
    const line = logLine(this.settings.timestamp, entry.name, entry.text);
    this.sinks.forEach((sink, i) => {
      if (entry.weight >= thresholds[i]!) sink.write(line, entry);
    });
  }

  flush(): void {
    for (const sink of this.sinks) sink.flush?.();
  }

  async close(): Promise<void> {
    await Promise.all(this.sinks.map((sink) => sink.close()));
  }

  /** Replaces another output. In a file that both write to, the last lines of the old one come first. */
  replace(before: Output): void {
    for (const old of before.sinks) {
      const closed = old.close();
      this.sinks.find(({ path }) => path !== undefined && path === old.path)?.follow?.(closed);
    }
  }

  private addFile(path: string | undefined, level: Sink['level']): void {
    const { timestamp } = this.settings;
    try {
      if (path !== undefined) makeFolder(dirname(path));
      const file = new LineFile(path, {
        failed: ({ message }) => this.complain(`the log cannot be written to ${path ?? STDERR}: ${message}`),
        gap: (lines) => logLine(timestamp, 'warning', logText('MAIN', `${lines} lines are missing here`)),
      });
      this.sinks.push({
        path: path ?? STDERR,
        level,
        write: (line) => void file.write(line),
        flush: () => file.flush(),
        follow: (before) => file.follow(before),
        close: () => file.close(),
      });
    } catch (cause) {
      const message = `cannot open the log file ${path}: ${(cause as Error).message}`;
      throw new CoterieError('COTERIE_E_LOG_FILE', message, { cause });
    }
  }

  /** Writes each message once, to all targets. */
  private complain(message: string): void {
    if (this.complaints.has(message)) return;
    this.complaints.add(message);
    this.write(this.thresholds('MAIN'), { ...METHODS.warn, text: logText('MAIN', message) });
  }
}

/** Writes lines in corosync's format to the targets of the `logging` section. */
export class Logging {
  /** The last lines, whatever the targets are. */
  readonly recent = new RecentLines(systemClock);
  private output: Output;
  /** By tag. Loggers that were handed out earlier write to the present output. */
  private readonly subsystems = new Map<string, Subsystem>();

  /**
   * @param foreground true if there is a reader for standard error
   * @param redact removes the secrets from a message and its fields
   * @throws CoterieError COTERIE_E_LOG_FILE
   */
  constructor(
    settings: LoggingSettings,
    private readonly foreground: boolean,
    private readonly redact?: (text: string) => string,
  ) {
    this.output = new Output(settings, foreground, this.recent);
  }

  readonly logs = (subsystem: string): Logger => {
    const tag = subsystem.toUpperCase();
    let known = this.subsystems.get(tag);
    if (known === undefined) this.subsystems.set(tag, (known = new Subsystem(tag, this.output, this.redact)));
    return known;
  };

  /**
   * Sends the lines to the targets of these settings from now on. Opens all files again, because they may have been
   * moved (by logrotate, or by a reopen request of cfg).
   * @throws CoterieError COTERIE_E_LOG_FILE: nothing has changed then
   */
  open(settings = this.output.settings): void {
    const before = this.output;
    this.output = new Output(settings, this.foreground, this.recent);
    for (const subsystem of this.subsystems.values()) subsystem.use(this.output);
    this.output.replace(before);
  }

  /** Writes the waiting lines at once, as far as that is possible, because the process ends. */
  flush(): void {
    this.output.flush();
  }

  /** Resolves when the last lines were written, or have taken too long. */
  close(): Promise<void> {
    return waitAtMost(CLOSE_TIMEOUT_MS, this.output.close());
  }
}

/** The logger of one subsystem. */
class Subsystem implements Logger {
  readonly error = this.writer(METHODS.error);
  readonly warn = this.writer(METHODS.warn);
  readonly notice = this.writer(METHODS.notice);
  readonly info = this.writer(METHODS.info);
  readonly debug = this.writer(METHODS.debug);
  readonly trace = this.writer(METHODS.trace);
  private thresholds: readonly number[];

  constructor(
    private readonly tag: string,
    private output: Output,
    private readonly redact: ((text: string) => string) | undefined,
  ) {
    this.thresholds = output.thresholds(tag);
  }

  use(output: Output): void {
    this.output = output;
    this.thresholds = output.thresholds(this.tag);
  }

  enabled(level: 'debug' | 'trace'): boolean {
    return this.wanted(METHODS[level].weight);
  }

  private wanted(weight: number): boolean {
    return this.thresholds.some((threshold) => weight >= threshold);
  }

  private writer(level: Omit<Entry, 'text'>): Logger['info'] {
    return (message, fields) => {
      if (!this.wanted(level.weight)) return;
      this.output.write(this.thresholds, { ...level, text: logText(this.tag, message, fields, this.redact) });
    };
  }
}

function makeFolder(path: string): void {
  try {
    makeFolderSync(path);
  } catch (error) {
    if (!isOfDisk(error)) throw error;
  }
}
