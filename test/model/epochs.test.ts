import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeWith, program } from '@coterie/test-support';

const MODEL = join(import.meta.dirname, '../../model/succession.pml');

/** Searches all states of the model with these macros, and returns the report of spin. */
function search(macros: string): string {
  const cwd = mkdtempSync(join(tmpdir(), 'coterie-model-'));
  const run = (file: string, ...args: string[]): string =>
    execFileSync(file, args, { cwd, encoding: 'utf8' });
  try {
    run('spin', ...macros.split(' ').map((macro) => `-D${macro}`), '-a', MODEL);
    run('gcc', '-w', '-DSAFETY', '-DNOREDUCE', '-o', 'pan', 'pan.c');
    return run('./pan', '-m10000', '-n');
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

const WITHOUT_FOLDERS = 'STEPS=4 RESTARTS=1 MORTAL=1';
const WITH_FOLDERS = 'STEPS=3 RESTARTS=1 FOLDERS=7';
const GROWING = 'STEPS=4 RESTARTS=0 OLD=1 NEW=7';

const configurations = {
  'restarts without folders': WITHOUT_FOLDERS,
  'restarts with folders': WITH_FOLDERS,
  'a list that grows from 1 to 3': GROWING,
};

const mutants = {
  'learners vote': `LEARNERS_VOTE ${WITHOUT_FOLDERS}`,
  'a node keeps the vote that it has bequeathed': `LEAVER_KEEPS_VOTE ${WITHOUT_FOLDERS}`,
  'a majority goes on without the latest state': `ANY_STATE_WILL_DO ${WITH_FOLDERS}`,
  'writes begin before the epoch is saved': `WRITES_BEFORE_SAVED ${WITH_FOLDERS}`,
  'each node counts by its own list': `OWN_LIST_COUNTS ${GROWING}`,
  'the voters change in one step': 'NO_JOINT_MAJORITY STEPS=5 RESTARTS=0 OLD=1 NEW=7',
  'a ring without the latest state waits for the voters only': `ONLY_VOTERS_HOLD ${GROWING}`,
  'an heir goes on voting for a node that is back': 'PROXY_OUTLIVES_RETURN STEPS=5 MORTAL=1',
  'a node that is back votes before the epoch is confirmed': 'VOTES_BEFORE_CONFIRMED STEPS=5 MORTAL=1',
};

describeWith([program('spin'), program('gcc')], 'The model of replicated state', function () {
  this.timeout(300_000);

  for (const [what, macros] of Object.entries(configurations)) {
    it(`loses no acknowledged write with ${what}`, () => {
      const report = search(macros);
      assert.match(report, /errors: 0/);
      assert.doesNotMatch(report, /Search not completed|depth too small/);
    });
  }

  for (const [what, macros] of Object.entries(mutants))
    it(`loses one if ${what}`, () => assert.match(search(macros), /assertion violated/));
});
