import assert from 'node:assert/strict';
import { Config, type Command } from '@oclif/core';
import { discovery } from '../dist/discovery.js';

/**
 * The commands of version 0.1.0. Arguments have capitals, and optional ones brackets. An option shows its values as
 * `a|b`, and its default in parentheses. Never change a line: scripts of users have them.
 */
const released: Readonly<Record<string, string>> = {
  check: 'FILES --at-rest --window=(20) --json',
  'config check': 'FILE --node= --project= --json',
  'cpg listen': 'GROUP --node= --run-dir= --json',
  'cpg send': 'GROUP [MESSAGE] --node= --run-dir= --timeout=(10000)',
  'db delete': 'KEY --map=icmap|stats|cluster(icmap) --node= --run-dir= --json',
  'db get': 'KEY --map=icmap|stats|cluster(icmap) --node= --run-dir= --json',
  'db set':
    'KEY VALUE --if= --if-absent --map=icmap|stats|cluster(icmap) --node= --run-dir= --type=i8|u8|i16|u16|i32|u32|i64|u64|flt|dbl|str|bin --json',
  'db tree': '[PREFIX] --map=icmap|stats|cluster(icmap) --node= --run-dir= --json',
  'db watch': '[PREFIX] --exact --map=icmap|stats|cluster(icmap) --node= --run-dir= --json',
  dev: '--base-port= --demo --no-demo --exit-after-demo --nodes=(3) --transport=',
  doctor: '--config= -c --name= --node= --project= --run-dir= --json',
  events: '--node= --run-dir=',
  exec: '--node= --run-dir=',
  'generate daemon': '[NAME] --directory= --dry-run --yes -y --json',
  'generate engine': '[NAME] --directory= --dry-run --service= --yes -y --json',
  'generate transport': '[NAME] --directory= --dry-run --yes -y --json',
  groups: '--node= --run-dir= --json',
  kill: 'ID --node= --reason= --run-dir=',
  plugins: '--installed --node= --project= --run-dir= --json',
  'quorum expected': 'VOTES --node= --run-dir=',
  'quorum explain': '--node= --run-dir= --json',
  'quorum nodes': '--node= --run-dir= --json',
  'quorum status': '--node= --run-dir= --json',
  'quorum watch': '--node= --run-dir= --json',
  reload: '--node= --run-dir= --json',
  'sam list': '--node= --run-dir= --json',
  'sam run':
    '--backoff=(1000) --backoff-max=(60000) --health=exit|pipe(exit) --interval=(10000) --kill-timeout=(5000) --max-restarts= --name= --node= --policy=restart|quit(restart) --record --no-record --requires-quorum --run-dir= --warn-signal=(SIGTERM)',
  'sam start': 'ID --node= --run-dir=',
  'sam stop': 'ID --node= --run-dir=',
  shutdown: '--force --node= --run-dir=',
  status: '--node= --run-dir= --json',
};

interface Option {
  readonly name: string;
  readonly values: readonly string[];
  readonly byDefault: string;
}

describe('A released command takes what it took', () => {
  let config: Config;
  before(async () => (config = await Config.load(await discovery([]))));

  for (const [name, words] of Object.entries(released)) {
    it(`coterie ${name}`, () => {
      const command = config.findCommand(name.replaceAll(' ', ':'));
      assert.ok(command, 'it is gone');
      const args = words.split(' ').filter((word) => /^\[?[A-Z]/.test(word));
      assert.deepEqual(argumentsOf(command).slice(0, args.length), args);
      assert.ok(argumentsOf(command).slice(args.length).every(isOptional), 'it needs another argument');
      assert.ok(!Object.values(command.flags).some(({ required }) => required), 'it needs an option');
      const known = optionsOf(command);
      for (const { name: option, values, byDefault } of words.split(' ').filter(isOption).map(read)) {
        const found = known.find((each) => each.name === option);
        assert.ok(found, `${option} is gone`);
        assert.deepEqual(
          values.filter((value) => !found.values.includes(value)),
          [],
          `values of ${option}`,
        );
        if (byDefault !== '') assert.equal(found.byDefault, byDefault, `default of ${option}`);
      }
    });
  }
});

function isOption(word: string): boolean {
  return word.startsWith('-');
}

/** Reads an option as the table has it. */
function read(word: string): Option {
  const [, name = '', values = '', byDefault = ''] = /^([^=]+)=?([^(]*)(?:\((.*)\))?$/.exec(word) ?? [];
  return { name, values: values === '' ? [] : values.split('|'), byDefault };
}

function isOptional(argument: string): boolean {
  return argument.startsWith('[');
}

function argumentsOf({ args }: Command.Loadable): string[] {
  return Object.values(args).map(({ name, required }) => {
    const word = name.toUpperCase();
    return required ? word : `[${word}]`;
  });
}

function optionsOf({ flags }: Command.Loadable): Option[] {
  return Object.values(flags).flatMap((flag): Option[] => {
    const names = [`--${flag.name}`];
    if (flag.char !== undefined) names.push(`-${flag.char}`);
    if (flag.type === 'boolean') {
      if (flag.allowNo) names.push(`--no-${flag.name}`);
      return names.map((name) => ({ name, values: [], byDefault: '' }));
    }
    const byDefault = flag.default === undefined ? '' : String(flag.default);
    return names.map((name) => ({ name, values: flag.options ?? [], byDefault }));
  });
}
