import { describeWith, program } from '@coterie/test-support';
import { assertHolds, assertViolates } from './spin.js';

const MODEL = 'founding.pml';

const configurations = {
  'without folders': 'FOLDERS=0',
  'with folders': 'FOLDERS',
  'with durable state': 'DURABLE',
};

/** Each with a part of the assertion that it violates. */
const mutants = {
  'founds a second state if the members do not tell each other': ['NO_GOSSIP', /warned/],
  'founds a second state if a stop outranks a later return': ['STOP_IS_FINAL DURABLE', /warned/],
  'founds a second state if a stop gives up durable writes': ['DURABLE_WRITES_IGNORED DURABLE', /warned/],
  'waits for a deleted canary if nobody notes its end': ['NO_NOTICE FOLDERS', /relieved/],
  "drops the voters' writes if the first history always wins": ['FIRST_HISTORY_WINS', /provisional/],
} as const;

describeWith([program('spin'), program('gcc')], 'The model of founding', function () {
  this.timeout(300_000);

  for (const [what, macros] of Object.entries(configurations))
    it(`holds ${what}`, () => assertHolds(MODEL, macros));

  for (const [what, [macros, property]] of Object.entries(mutants))
    it(what, () => assertViolates(MODEL, macros, property));
});
