import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { OUTPUT_LINES } from '../dist/client-wire.js';
import { OutputLog } from '../dist/daemon/output-log.js';

describe('The stored output of a program', () => {
  let logged: string[];
  let output: OutputLog;

  beforeEach(() => {
    logged = [];
    const write = (line: string): void => void logged.push(line.slice(2));
    output = new OutputLog({ info: write, warn: write }, { now: () => 0 } as never, {
      report: () => undefined,
    });
  });

  /** Returns what the log has received, which must also be the output that is shown with a failure. */
  function stored(variables: readonly string[], ...lines: string[]): string {
    output.mask(variables);
    output.write(lines, 0);
    const text = logged.splice(0).join('\n');
    assert.equal(output.close(), text);
    return text;
  }

  for (const variable of [
    'DATABASE_URL=postgres://shop:hunter2@db:port/shop',
    'ANY_NAME=hunter2',
    'ANY_NAME=correcthorsebattery',
    'ANY_NAME=/uZm9vYmFyYmF6',
    'ANY_NAME=12345678901',
    'DB_PASSWORD=swordfish',
    'PIN=4711',
    "api_key=it's\ta \\ key",
  ])
    it(`lacks the value of ${JSON.stringify(variable)}, also in the form in which Node.js prints it`, () => {
      const value = variable.replace(/^\w+=/, '');
      assert.match(stored([variable], `a ${value} b`, inspect(value)), /^a \(redacted\) b\n.\(redacted\).$/);
    });

  it('lacks the password within a connection string, even if that is not a valid URL', () => {
    const variables = [
      'A=postgres://shop:pa#ss/1@db/shop',
      'B=amqp://u:p%40ss-2@mq',
      'C=host=db password=pass-3 port=1',
    ];
    assert.equal(stored(variables, 'shop pa#ss/1 p@ss-2 pass-3'), 'shop (redacted) (redacted) (redacted)');
  });

  it('lacks each line of a value that has several', () => {
    assert.equal(stored(['PEM=MIIBVQ\nAgEAAk'], 'MIIBVQ', 'AgEAAk'), '(redacted)\n(redacted)');
  });

  it('keeps ordinary values', () => {
    const values = [
      '1',
      '6380',
      'production',
      'INFO',
      '0.0.0.0',
      '10.0.0.1:80',
      '/srv/shop',
      '/usr/bin:/bin',
      '',
    ];
    const variables = [
      ...values.map((value, at) => `SETTING_${at}=${value}`),
      'USE_AUTH=true',
      'KEY_COUNT=1',
    ];
    const line = `${values.join(' ')} true`;
    assert.equal(stored(variables, line), line);
  });

  it('lacks earlier values, which a process that is ending still has', () => {
    output.mask(['PASSWORD=hunter1']);
    assert.equal(stored(['PASSWORD=hunter2'], 'hunter1 hunter2 hunter3'), '(redacted) (redacted) hunter3');
  });

  it('lacks a value in the middle of which the keeper has cut a long line', () => {
    const long = Array.from({ length: 2000 }, (_, at) => `q${at}`).join('');
    output.mask(['A=hunter2-and-more', `B=${long}`]);
    for (const secret of ['hunter2-and-more', long]) {
      output.write(`${'.'.repeat(4090)}${secret} end`.match(/.{1,4096}/g)!, 0);
      assert.match(logged.splice(0).join(''), /^\.{4090}(\(redacted\))+ end$/);
    }
    output.write(['.'.repeat(4096), 'more'], 0);
    assert.equal(logged[1], 'more');
  });

  it('counts a line as cut from 1,024 characters on', () => {
    output.mask(['A=hunter2']);
    for (const length of [1023, 1024]) output.write(['hun'.padStart(length, '.'), 'ter2'], 0);
    assert.deepEqual([logged[1], logged[3]], ['ter2', '(redacted)']);
  });

  it('has spaces for tabs, and neither trailing blanks nor empty lines', () => {
    assert.equal(stored([], '\ta\tb ', ' ', 'c'), '  a  b\nc');
  });

  it('shows only the last lines with a failure', () => {
    const lines = Array.from({ length: OUTPUT_LINES + 2 }, (_, at) => `${at}`);
    output.write(lines, 0);
    assert.equal(output.close(), lines.slice(2).join('\n'));
  });

  it('reports each loss of output, but warns of the sum only every ten seconds and at the end', () => {
    const events: unknown[] = [];
    let now = 50_000;
    const log = { info: () => undefined, warn: (line: string) => void events.push(parseInt(line)) };
    output = new OutputLog(log, { now: () => now } as never, {
      report: ({ name }) => void events.push(name),
    });
    const after = (ms: number, dropped: number): unknown[] => {
      now += ms;
      output.write([], dropped);
      return events.splice(0);
    };
    assert.deepEqual(
      [after(0, 0), after(0, 1), after(1, 2), after(9998, 3), after(1, 0), after(1, 7)],
      [[], ['output_rate', 1], ['output_rate'], ['output_rate'], [5], ['output_rate']],
    );
    output.close();
    assert.deepEqual(events, [7]);
  });

  it('is empty for a run whose environment is unknown, but not for the next run', () => {
    output.mute();
    assert.equal(stored([], 'hunter2'), '');
    assert.equal(stored([], 'hello'), 'hello');
  });
});
