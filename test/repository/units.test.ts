import assert from 'node:assert/strict';
import { files, text } from './sources.js';

const SOURCES = /^packages\/sdk\/src\/(?!replication\/|transport-parts\/).*\.ts$/;
/** Released exports. */
const FROZEN = ['RESPONSE_HEADER', 'EVENT_QUEUE_LIMIT', 'BEHIND', 'CHANNEL_LIMIT'];

const NUMERIC_CONSTANT = /^(?:\/\*\*((?:(?!\*\/)[^])*)\*\/\n)?(?:export )?const ([A-Z_0-9]+) = (\d.*);$/gm;
const UNIT = /_(MS|BYTES|CHARS|ROWS|FRAMES)$/;
const METAPHORS =
  /\b(Dice|Agenda|Lineage|Succession|Standing|stir|bequeath|heir|greet|obstacle|Surroundings|Companions|doubts)\b/g;

/** The durations and sizes without a unit, and the limits that are not called MAX or MIN. */
function misnamed(source: string): string[] {
  return [...source.matchAll(NUMERIC_CONSTANT)].flatMap(([, comment = '', name = '', value = '']) => {
    const hasDimension =
      /\b(milliseconds|bytes|characters)\b/i.test(comment) ||
      /(TIMEOUT|DELAY|PAUSE|INTERVAL)$/.test(name) ||
      value.includes('* 1024') ||
      new RegExp(`(\\.start|setTimeout)\\(${name}\\b`).test(source);
    const isOddLimit = /^(MOST|LEAST|LONGEST|SHORTEST|LARGEST|SMALLEST|PATIENCE)/.test(name);
    return isOddLimit || (hasDimension && !UNIT.test(name)) ? [name] : [];
  });
}

describe('names in the SDK', () => {
  it('say the unit of a duration or a size', () => {
    const found = files(SOURCES).flatMap((path) => misnamed(text(path)));
    assert.deepEqual(found.sort(), [...FROZEN].sort());
  });

  it('would be caught if they did not', () => {
    for (const source of [
      '/** Milliseconds between checks. */\nconst LOOK = 200;',
      'const TURN = 100;\ntimer.start(TURN);',
      'export const TIMEOUT = 30_000;',
      'const ROOM = 256 * 1024;',
      'const MOST_CALLS = 10;',
    ])
      assert.equal(misnamed(source).length, 1, source);
  });

  it('are no metaphors in the short form', () => {
    const found = files(/^packages\/sdk\/src\/define\//).flatMap((path) =>
      (text(path).match(METAPHORS) ?? []).map((word) => `${path}: ${word}`),
    );
    assert.deepEqual(found, []);
  });
});
