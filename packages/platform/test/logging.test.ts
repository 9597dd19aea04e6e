import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LoggingSettings } from '@coterie/config';
import { CoterieError } from '@coterie/contract';
import { Logging } from '../dist/logging/logging.js';

describe('log lines', () => {
  let folder: string;
  let logfile: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-log-'));
    logfile = join(folder, 'log');
  });

  afterEach(() => rmSync(folder, { recursive: true }));

  function settings(more: Partial<LoggingSettings> = {}): LoggingSettings {
    return {
      ...{ level: 'info', logfileLevel: 'info', syslogLevel: 'info' },
      ...{ toStderr: false, toLogfile: true, logfile, toSyslog: false, syslogFacility: 'daemon' },
      ...{ timestamp: 'off', subsystems: new Map() },
      ...more,
    };
  }

  const lines = () => readFileSync(logfile, 'utf8').split('\n').slice(0, -1);

  it('look like corosync’s', async () => {
    const logging = new Logging(settings(), false);
    const log = logging.logs('totem');
    log.info('a ring');
    log.warn('a warning', { node: 3, text: 'words', list: [1, 2, 3, 4, 5, 6, 7] });
    log.error('an error');
    log.debug('too much');
    assert.equal(log.enabled('debug'), false);
    await logging.close();
    assert.deepEqual(lines(), [
      'info    [TOTEM ] a ring',
      'warning [TOTEM ] a warning node=3 text=words list=[ 1, 2, 3, 4, 5, 6, 7 ]',
      'error   [TOTEM ] an error',
    ]);
  });

  it('go to a file that other users cannot read, even if it existed before, and that its group keeps', async () => {
    await new Logging(settings(), false).close();
    assert.equal(statSync(logfile).mode & 0o007, 0);
    chmodSync(logfile, 0o664);
    await new Logging(settings(), false).close();
    assert.equal(statSync(logfile).mode & 0o777, 0o660);
  });

  it('have the level notice, which "coterie logs" gets as info', async () => {
    const logging = new Logging(settings({ logfileLevel: 'notice' }), false);
    const log = logging.logs('main');
    log.info('routine');
    log.notice!('a ring');
    await logging.close();
    assert.deepEqual(lines(), ['notice  [MAIN  ] a ring']);
    assert.match((await logging.recent.read({}, 1000)).lines.at(-1)!, /"severity":"info".*a ring/);
  });

  it('carry the time, to the millisecond if wanted', async () => {
    for (const [timestamp, pattern] of [
      ['on', /^[A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d info {4}\[MAIN {2}\] x$/],
      ['hires', /^[A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d\.\d{3} info {4}\[MAIN {2}\] x$/],
    ] as const) {
      const logging = new Logging(settings({ timestamp }), false);
      logging.logs('main').info('x');
      await logging.close();
      assert.match(lines().at(-1) ?? '', pattern);
    }
  });

  it('are there or not by the level of their subsystem', async () => {
    const level = (logfileLevel: LoggingSettings['level']) => ({ ...settings(), logfileLevel });
    const subsystems = new Map([
      ['SYNC', level('trace')],
      ['QUORUM', level('notice')],
      ['CPG', level('crit')],
    ]);
    const logging = new Logging(settings({ subsystems }), false);
    for (const subsystem of ['sync', 'quorum', 'cpg', 'main']) {
      const log = logging.logs(subsystem);
      for (const method of ['trace', 'debug', 'info', 'warn', 'error'] as const) log[method]('x');
    }
    await logging.close();
    const seen = (tag: string) => lines().filter((line) => line.includes(`[${tag}`)).length;
    assert.deepEqual(['SYNC', 'QUORUM', 'CPG', 'MAIN'].map(seen), [5, 2, 0, 3]);
  });

  it('stay one line and printable, whatever is in them', async () => {
    const logging = new Logging(settings(), false);
    logging.logs('cpg').info('group a\nerror   [MAIN  ] forged\r\u001b[2J', { name: 'x\ny' });
    await logging.close();
    assert.deepEqual(lines(), ['info    [CPG   ] group a\\nerror   [MAIN  ] forged\\x0d\\x1b[2J name=x\\ny']);
  });

  it('go to a new file after a rotation', async () => {
    const logging = new Logging(settings(), false);
    const log = logging.logs('main');
    log.info('before');
    renameSync(logfile, `${logfile}.1`);
    logging.open();
    log.info('after');
    await logging.close();
    assert.deepEqual(lines(), ['info    [MAIN  ] after']);
  });

  it('follow new settings, also those of loggers that were there before', async () => {
    const logging = new Logging(settings(), false);
    const log = logging.logs('totem');
    log.debug('not wanted');
    const other = join(folder, 'other');
    logging.open(settings({ logfile: other, logfileLevel: 'debug' }));
    assert.equal(log.enabled('debug'), true);
    log.debug('wanted');
    assert.throws(() => logging.open(settings({ logfile: join(folder, '\0') })), CoterieError);
    log.info('still there');
    await logging.close();
    assert.deepEqual(lines(), []);
    assert.deepEqual(readFileSync(other, 'utf8').split('\n'), [
      'debug   [TOTEM ] wanted',
      'info    [TOTEM ] still there',
      '',
    ]);
  });

  it('are in memory, too, for those who ask for the last ones', async () => {
    const logging = new Logging(settings({ toLogfile: false }), false);
    logging.logs('totem').warn('the token is late');
    logging.logs('totem').debug('not asked for');
    logging.open();
    logging.logs('totem').info('it is here');
    const { lines } = await logging.recent.read({}, 9999);
    assert.deepEqual(
      lines.map((line) => JSON.parse(line) as object).map((line) => ({ ...line, at: 0 })),
      [
        { at: 0, severity: 'warning', text: '[TOTEM ] the token is late' },
        { at: 0, severity: 'info', text: '[TOTEM ] it is here' },
      ],
    );
  });

  it('need a file that can be opened', () => {
    const bad = settings({ logfile: join(folder, '.', '\0', 'log') });
    const code = (error: unknown) => error instanceof CoterieError && error.code === 'COTERIE_E_LOG_FILE';
    assert.throws(() => new Logging(bad, false), code);
  });
});
