import assert from 'node:assert/strict';
import { MemoryDatabase } from '@coterie/observe';
import type { Configuration } from '../dist/configuration.js';
import { reviewReload } from '../dist/reload-report.js';
import { load, messagesOf, problemsOf, threeNodes, totem } from './files.js';

const MARKS = 'runtime.config.unowned.';
const more = {
  pluginSchemas: new Map([['shop', { type: 'object', properties: { size: { type: 'string' } } }]]),
};
const file = (sections: string): string => `${totem}${threeNodes}shop {\nsize: large\n}\n${sections}`;
const read = (sections: string): Configuration => load(file(sections), more).configuration!;
const marksOf = ({ keys }: Configuration): string[] =>
  [...keys.keys()].filter((key) => key.startsWith(MARKS)).map((key) => key.slice(MARKS.length));

function reload(before: string, after: string): ReturnType<typeof reviewReload> {
  const old = read(before);
  const database = new MemoryDatabase(assert.ifError);
  for (const [key, held] of old.keys) database.set(key, held);
  return reviewReload(old, load(file(after), more), database);
}

describe('A section that no plugin of this node has', () => {
  it('is marked in the database, as is a setting outside of all sections', () => {
    const sections = 'billing {\npassword: x\nbank {\npin: 1\n}\n}\nmail.password: y\n';
    assert.deepEqual(marksOf(read(sections)), ['billing', 'mail']);
  });

  it('differs from the sections of plugins and of corosync, which are not marked', () => {
    assert.deepEqual(marksOf(read('quorum {\nvotes: 1\n}\ntotem.other: 1\n')), []);
  });

  for (const name of ['config', 'internal_configuration', 'runtime', 'stats'])
    it(`is marked key by key if it is named ${name}, like keys of the node`, () => {
      assert.deepEqual(marksOf(read(`${name} {\npin: 1\n}\n`)), [`${name}.pin`]);
    });

  it('has a valid mark although its name is as long as possible', () => {
    const sections = `${'n'.repeat(250)} {\nx: 1\n}\n`;
    assert.deepEqual(marksOf(read(sections)), ['n'.repeat(200)]);
    assert.deepEqual(reload(sections, sections).report.errors, []);
  });

  it('is marked before a reload sets its values, and the report lists only the values', () => {
    const { reload: plan, report } = reload('', 'billing {\npassword: x\n}\n');
    assert.deepEqual([...plan!.set.keys()], [`${MARKS}billing`, 'billing.password']);
    assert.deepEqual(report.changed, ['billing.password']);
  });

  it('stays marked after a reload has removed it', () => {
    const { reload: plan } = reload('billing {\npassword: x\n}\n', '');
    assert.deepEqual(plan!.deleted, ['billing.password']);
    assert.deepEqual(marksOf(plan!.configuration), ['billing']);
  });

  it('is not quoted in a message about its syntax, unlike a section without secrets', () => {
    assert.match(messagesOf(file('billing {\npassword hunter2\n}\n'), more), /"\(hidden\)" is neither/);
    for (const name of ['shop', 'logging'])
      assert.match(messagesOf(file(`${name} {\nsize small\n}\n`), more), /"size small" is neither/);
  });

  it('is still refused if the name of a subsection is invalid', () => {
    assert.match(problemsOf(file('billing {\nmy bank {\npin: 1\n}\n}\n'), more).join(), /E SYNTAX/);
  });
});
