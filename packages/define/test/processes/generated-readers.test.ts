import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { MAX_CONSTRUCTORS, MAX_SHAPES } from '../../dist/wire/shapes.js';

const wire = (file: string): string => new URL(`../../dist/wire/${file}.js`, import.meta.url).href;

/** The readers belong to a thread for life, so each case needs a new process. Returns the result of `body`. */
function inNewProcess<T>(body: string, ...flags: string[]): T {
  const program = `
    import assert from 'node:assert/strict';
    import { parseValue, readValue } from '${wire('values')}';
    import { FIRST_PAUSE } from '${wire('reader-choice')}';
    import { ShapedReader } from '${wire('shaped-reader')}';
    import { forgetShapes, shapeCounts } from '${wire('shapes')}';
    const sources = [];
    globalThis.Function = new Proxy(Function, {
      construct: (target, args) => (sources.push(args.join()), new target(...args)),
    });
    let attempts = 0;
    const { read } = ShapedReader.prototype;
    ShapedReader.prototype.read = function () { return attempts++, read.call(this); };
    const parse = (row) => assert.deepEqual(parseValue('j' + JSON.stringify(row)), row);
    const repeat = (times, work) => { for (let at = 0; at < times; at++) work(at); };
    parse('a'.repeat(FIRST_PAUSE));
    console.log(JSON.stringify((() => { ${body} })()));`;
  const args = [...flags, '--input-type=module', '--eval', program];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' })) as T;
}

describe('generated readers', () => {
  const ORDERS = `repeat(1000, (cents) => parse({ customer: 'ada', cents })); return { sources, attempts };`;
  type Use = { sources: string[]; attempts: number };

  it('are generated once for a frequent list of names, from a source without those names', () => {
    const { sources, attempts } = inNewProcess<Use>(ORDERS);
    assert.deepEqual([sources.length, attempts], [1, 1000]);
    assert.doesNotMatch(sources[0]!, /customer|cents/);
  });

  it('leave all rows to JSON.parse once the process has refused to generate code', () => {
    const { sources, attempts } = inNewProcess<Use>(ORDERS, '--disallow-code-generation-from-strings');
    assert.equal(sources.length, 1);
    assert.ok(attempts < 100, `${attempts} attempts`);
  });

  it("never get a caller's text", () =>
    assert.equal(inNewProcess(`repeat(1000, () => readValue('j{"a":1}')); return attempts;`), 0));

  it('are rarely tried on rows with data as names, and return for ordinary rows', () => {
    const [tried, generated, later] = inNewProcess<number[]>(`
      repeat(100000, (at) => parse({ scores: { ['user' + at]: at } }));
      const before = [attempts, sources.length];
      repeat(10000, (cents) => parse({ customer: 'ada', cents }));
      return [...before, attempts - before[0]];`);
    assert.ok(tried! < 5000 && generated! <= 1 && later! > 9000, `${[tried, generated, later].join()}`);
  });

  it('are limited in number, and so are the shapes', () => {
    const counts = inNewProcess(`
      const read = (row) => new ShapedReader('j' + JSON.stringify(row)).read();
      repeat(1000, (at) => (forgetShapes(), repeat(100, () => assert.deepEqual(read({ ['a' + at]: 1 }), { ['a' + at]: 1 }))));
      repeat(10000, (at) => read({ ['a' + (at % 10)]: 1, ['b' + (at % 100)]: 1, ['c' + (at % 1000)]: 1, ['d' + at]: 1 }));
      return { ...shapeCounts(), generated: sources.length };`);
    assert.deepEqual(counts, {
      shapes: MAX_SHAPES,
      constructors: MAX_CONSTRUCTORS,
      generated: MAX_CONSTRUCTORS,
    });
  });

  it('return no string that keeps its answer in memory', () => {
    const [growth, attempts] = inNewProcess<number[]>(
      `const kept = [];
      const heap = () => (gc(), process.memoryUsage().heapUsed);
      const before = heap();
      repeat(100, (at) => {
        const strings = [12, 13, 24, 25, 100].map((length) => String(at).padEnd(length, 'x'));
        kept.push(parseValue('j' + JSON.stringify({ strings, body: 'b'.repeat(500000) })).strings);
      });
      return [heap() - before, attempts, kept.length];`,
      '--expose-gc',
    );
    assert.equal(attempts, 100);
    assert.ok(growth! < 5_000_000, `${growth} bytes`);
  });
});
