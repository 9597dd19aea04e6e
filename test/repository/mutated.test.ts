import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT, temporaryFolder } from '@coterie/test-support';

const script = (name: string): Promise<unknown> =>
  import(pathToFileURL(join(ROOT, 'scripts/test', name)).href);
const { MUTATED, partsOf, testsOf } = (await script('mutated.mjs')) as {
  MUTATED: Record<string, readonly string[]>;
  partsOf: (source: string) => { file: string; names: string[] };
  testsOf: (source: string) => string[];
};
const { linesOfDeclarations } = (await script('declarations.mjs')) as {
  linesOfDeclarations: (file: string, code: string, names: readonly string[]) => [number, number][];
};
const { complaintOf, recordScore, SCORES, scoreOf } = (await script('mutation-scores.mjs')) as {
  complaintOf: (source: string, score: number | undefined, scores: object) => string | undefined;
  recordScore: (file: string, source: string, score: number, sources: readonly string[]) => void;
  SCORES: string;
  scoreOf: (report: object) => number | undefined;
};
const scoresIn = (file: string): object => JSON.parse(readFileSync(file, 'utf8'));

describe('The list for mutation testing', () => {
  it('names only sources and tests that exist', () => {
    const paths = Object.keys(MUTATED).flatMap((source) => [partsOf(source).file, ...testsOf(source)]);
    assert.deepEqual(
      paths.filter((path) => !existsSync(join(ROOT, path))),
      [],
    );
  });

  it('names only declarations that exist', () => {
    for (const { file, names } of Object.keys(MUTATED).map(partsOf)) {
      if (names.length === 0) continue;
      const lines = linesOfDeclarations(file, readFileSync(join(ROOT, file), 'utf8'), names);
      assert.ok(lines.length >= names.length, file);
    }
  });
});

describe('The score of an entry for mutation testing', () => {
  it('is recorded only for listed entries', () => {
    assert.deepEqual(
      Object.keys(scoresIn(SCORES)).filter((source) => !(source in MUTATED)),
      [],
    );
  });

  it('counts killed mutants and timeouts among the mutants that could run', () => {
    const score = (...statuses: string[]): unknown =>
      scoreOf({ files: { 'a.js': { mutants: statuses.map((status) => ({ status })) } } });
    assert.equal(score('Killed', 'Timeout', 'Survived', 'RuntimeError', 'Ignored'), 66.6);
    assert.equal(score('Killed', 'NoCoverage'), 50);
    assert.equal(score('Ignored'), undefined);
  });

  it('fails if it falls below the recorded score, even above 90 %', () => {
    const scores = { low: 61, high: 98.2 };
    assert.equal(complaintOf('low', 60.5, scores), undefined);
    assert.equal(complaintOf('low', 60.4, scores), 'low has fallen from 61 % to 60.4 %.');
    assert.equal(complaintOf('high', 100, scores), undefined);
    assert.equal(complaintOf('high', 97, scores), 'high has fallen from 98.2 % to 97 %.');
  });

  it('has to reach 90 % without a recorded score, and has to exist', () => {
    assert.equal(complaintOf('new', 90, {}), undefined);
    assert.match(complaintOf('new', 89.9, {})!, /needs 90 %/);
    assert.match(complaintOf('low', undefined, { low: 0 })!, /could not be scored/);
  });

  it('is recorded together with the scores of the other listed entries', () => {
    const folder = temporaryFolder('coterie-scores-');
    try {
      const file = join(folder, 'scores.json');
      writeFileSync(file, JSON.stringify({ gone: 1, kept: 2, scored: 3 }));
      recordScore(file, 'scored', 4, ['scored', 'kept', 'unscored']);
      assert.deepEqual(scoresIn(file), { kept: 2, scored: 4 });
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

describe('The selection of declarations for mutation testing', () => {
  const code = [
    `const limit = '${'€'.repeat(40)}';`,
    'function check(value) {',
    '  return value < limit;',
    '}',
    'class Gate {',
    '  #open = false;',
    '  admit() {',
    '    return this.#open && check(1);',
    '  }',
    '}',
  ].join('\n');

  it('finds the lines of constants, functions, fields and methods, and ignores their uses', () => {
    assert.deepEqual(linesOfDeclarations('gate.js', code, ['limit', 'check', 'open', 'admit']), [
      [1, 1],
      [2, 4],
      [6, 6],
      [7, 9],
    ]);
    assert.deepEqual(linesOfDeclarations('gate.js', code, ['admit']), [[7, 9]]);
  });

  it('fails for a name that the file does not declare', () => {
    assert.throws(() => linesOfDeclarations('gate.js', code, ['check', 'refuse']), {
      message: 'gate.js does not declare refuse.',
    });
  });
});
