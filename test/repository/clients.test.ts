import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { describeWith, file, program, ROOT } from '@coterie/test-support';

const INCLUDE = 'packages/c-client/include';
const CONFDB = 'packages/engine-confdb/c/include';
/** The libraries of this project: the program that calls every function, the header, and what the names begin with. */
const own: readonly [suite: string, header: string, prefix: string][] = [
  ['confdb.c', `${CONFDB}/corosync/confdb.h`, 'confdb_'],
  ['coterie-suite.c', `${INCLUDE}/coterie.h`, 'coterie_'],
  ['lck-suite.c', `${INCLUDE}/openais/saLck.h`, 'saLck'],
  ['ckpt-suite.c', `${INCLUDE}/openais/saCkpt.h`, 'saCkpt'],
];
const system = (name: string): string => `/usr/include/corosync/${name}.h`;

/** The program that has to call every function of a library, and those that its header declares. */
const suites: readonly [suite: string, header: string, prefix: string][] = [
  ['cfg-suite.c', system('cfg'), 'corosync_cfg_'],
  ['cmap-suite.c', system('cmap'), 'cmap_'],
  ['cpg-suite.c', system('cpg'), 'cpg_'],
  ['quorum-suite.c', system('quorum'), 'quorum_'],
  ['quorum-suite.c', system('votequorum'), 'votequorum_'],
  ['sam-suite.c', system('sam'), 'sam_'],
];

function declared(header: string, prefix: string): string[] {
  const code = header.replace(/\/\*[^]*?\*\//g, '');
  const names = code.match(new RegExp(`\\b${prefix}\\w+(?=\\s*\\()`, 'g')) ?? [];
  // A callback's type is declared as (*NAME): it has no name before a bracket that opens.
  return [...new Set(names)];
}

/** The symbols that a program leaves to the linker. A name in a comment, or in code that is left out, is not among them. */
function linked(suite: string): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'coterie-symbols-'));
  try {
    const object = join(folder, 'suite.o');
    execFileSync('gcc', ['-c', `-I${INCLUDE}`, `-I${CONFDB}`, '-o', object, `test/support/c/${suite}`], {
      cwd: ROOT,
    });
    const symbols = execFileSync('nm', ['--undefined-only', '--portability', object], { encoding: 'utf8' });
    return symbols.split('\n').map((line) => line.split(' ')[0]!);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

describeWith(
  [program('gcc'), program('nm'), ...suites.map(([, header]) => file(header))],
  'The programs of test/support/c',
  () => {
    for (const [suite, header, prefix] of [...own, ...suites]) {
      it(`link every function of ${header}`, () => {
        const functions = declared(readFileSync(resolve(ROOT, header), 'utf8'), prefix);
        assert.ok(functions.length >= 10, functions.join());
        const symbols = linked(suite);
        assert.deepEqual(
          functions.filter((name) => !symbols.includes(name)),
          [],
        );
      });
    }
  },
);
