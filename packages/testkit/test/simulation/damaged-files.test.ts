import assert from 'node:assert/strict';
import childProcess from 'node:child_process';
import dns from 'node:dns/promises';
import { readdirSync, readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { describeWith, program, root, sourceSeed, temporaryFolder } from '@coterie/test-support';
import { Prng } from '@coterie/testkit';
import { Command } from '../damaged-files/command.js';
import { hosts } from '../damaged-files/machine.js';
import { knownSettings } from '../damaged-files/settings.js';
import { Trials } from '../damaged-files/trial.js';
import { vary } from '../damaged-files/vary.js';

const FOLDER = join(import.meta.dirname, '../../test/damaged-files/conf');
const COUNT = Number(process.env['COTERIE_FILES'] ?? 500);
const COMMANDS = 8;
const SEED = sourceSeed();

describe('coteried -t', function () {
  this.timeout(600_000);
  const names = readdirSync(FOLDER);
  const text = (name: string): string => readFileSync(join(FOLDER, name), 'utf8');
  const { lookup } = dns;
  const { fork } = childProcess;
  const cwd = process.cwd();
  let trials: Trials;

  before(async () => {
    // The check of a relative path creates a file in the working directory. Other tests copy the clone meanwhile.
    process.chdir(temporaryFolder('coterie-damaged-'));
    // No name server is asked. Without a child process, the lookups run in this one.
    Object.assign(childProcess, { fork: () => assert.fail('no child process') });
    Object.assign(dns, {
      lookup: async (name: string, { family }: { family: 0 | 4 | 6 }) => {
        const found =
          hosts.get(name)?.filter((each) => family === 0 || isIPv6(each) === (family === 6)) ?? [];
        if (found.length === 0) throw Object.assign(new Error(`ENOTFOUND ${name}`), { code: 'ENOTFOUND' });
        return found.map((address) => ({ address }));
      },
    });
    syncBuiltinESMExports();
    trials = await Trials.prepare();
  });

  after(() => {
    process.chdir(cwd);
    Object.assign(dns, { lookup });
    Object.assign(childProcess, { fork });
    syncBuiltinESMExports();
  });

  for (const name of names) {
    it(`has nothing against ${name}, which a daemon starts with`, async () => {
      const file = Buffer.from(text(name));
      assert.deepEqual(await trials.test(file), []);
      assert.equal(await trials.start(file), undefined);
    });
  }

  it(`has found what is wrong with a file before a start fails for it, in ${COUNT} that are damaged or varied (COTERIE_SEED=${SEED})`, async () => {
    const random = new Prng(SEED);
    const known = knownSettings(trials.schemas);
    const missed = new Map<string, string>();
    let good = 0;
    for (let i = 0; i < COUNT; i++) {
      const file = vary(text(random.pick(names)), random, known);
      if ((await trials.test(file)).length > 0) continue;
      good++;
      const failure = await trials.start(file);
      if (failure !== undefined) missed.set(failure, `${failure}\n${file.toString()}`);
    }
    assert.deepEqual([...missed.values()], []);
    assert.ok(good > COUNT / 5 && good < (4 * COUNT) / 5, `${good} of ${COUNT} files are good`);
  });

  describeWith([root, program('ip')], 'as a command, on machines without a network', () => {
    const machines: Command[] = [];
    before(() => void machines.push(new Command('one'), new Command('two')));
    after(() => machines.forEach((machine) => machine.remove()));

    it(`does so, too (COTERIE_SEED=${SEED})`, async () => {
      const random = new Prng(SEED);
      // Damaged command lines of programs are not for a real machine.
      const known = knownSettings(new Map([...trials.schemas].filter(([name]) => name !== 'sam')));
      const harmless = names.filter((name) => !/^sam /m.test(text(name)));
      const files: Buffer[] = [];
      while (files.length < COMMANDS) {
        const file = vary(text(random.pick(harmless)), random, known);
        if ((await trials.test(file)).length === 0) files.push(file);
      }
      const missed: (string | undefined)[] = [];
      const tryThem = async (machine: Command): Promise<void> => {
        for (let file = files.pop(); file !== undefined; file = files.pop())
          missed.push(await machine.missed(file));
      };
      await Promise.all(machines.map(tryThem));
      assert.deepEqual(missed, Array(COMMANDS).fill(undefined));
    });
  });
});
