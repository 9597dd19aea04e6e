import { describeWith, oneIn, program } from '@coterie/test-support';
import { assertHolds, assertViolates } from './spin.js';

const MODEL = 'epochs.pml';

const WITHOUT_FOLDERS = 'STEPS=4 RESTARTS=1 RESTARTING=1';
const WITH_FOLDERS = 'STEPS=3 RESTARTS=1 FOLDERS=7';
const GROWING = 'STEPS=4 RESTARTS=0 OLD=1 NEW=7';
const DURABLE = 'DURABLE STEPS=3 RESTARTS=2';
const DURABLE_IN_FLIGHT = `${DURABLE} IN_FLIGHT IN_STEP`;
const WIPED = 'DURABLE STEPS=3 RESTARTS=2 WIPES=2 IN_STEP';
const DURABLE_GROWING = 'DURABLE STEPS=4 RESTARTS=2 OLD=1 NEW=7 RELOADED IN_STEP';
const SHRINKING = 'DURABLE STEPS=4 RESTARTS=1 RESTARTING=1 OLD=7 NEW=1 RELOADED IN_STEP';
const NON_VOTER = 'NON_VOTER=4 STEPS=2 RESTARTS=3 FOLDERS=7';
const DURABLE_NON_VOTER = 'DURABLE N=4 NON_VOTER=8 STEPS=3 RESTARTS=1 RESTARTING=1 IN_STEP';
const MOVING = 'MOVES=0 TO=1 STEPS=4 RESTARTS=0';
const FOUNDER_MOVES = 'FOUNDS NON_VOTER=4 MOVES=2 TO=0 GIVES_UP STEPS=3 RESTARTS=1';

const configurations = {
  'a vote that moves to another id': MOVING,
  'a founder that moves up, or is given up': FOUNDER_MOVES,
  'a non-voter that stops and returns': NON_VOTER,
  'durable state and a non-voter': DURABLE_NON_VOTER,
  'restarts without folders': WITHOUT_FOLDERS,
  'restarts with folders': WITH_FOLDERS,
  'a list that grows from 1 to 3': GROWING,
  'durable state': DURABLE,
  'a write in flight at the end of an epoch': `${WITH_FOLDERS} IN_FLIGHT`,
  'a durable write in flight at the end of an epoch': DURABLE_IN_FLIGHT,
  'durable state on disks that are replaced': WIPED,
  'durable state on a list that grows from 1 to 3': DURABLE_GROWING,
  'durable state on a list that shrinks from 3 to 1': SHRINKING,
};

const mutants = {
  'the vote of a former id counts after a missed epoch':
    'FORMER_VOTE_OUTLIVES_EPOCH MOVES=0 TO=3 N=4 OLD=7 STEPS=4 RESTARTS=0 IN_STEP',
  'the vote of a former id counts after its next process was admitted': `FORMER_VOTE_OUTLIVES_SUCCESSOR ${MOVING}`,
  'a spare that was given up keeps its vote': `SPARE_KEEPS_VOTE ${FOUNDER_MOVES}`,
  'no ring waits for a non-voter': `ONLY_VOTERS_HOLD ${NON_VOTER}`,
  'no ring waits for a non-voter that has once left': `RETURN_IGNORED ${NON_VOTER}`,
  "a non-voter's store counts for an acknowledgement": `NON_VOTER_STORES_COUNT ${DURABLE_NON_VOTER}`,
  'a node without the engine votes': `IDLE_VOTES=4 ${WITH_FOLDERS}`,
  'durable state goes on with what is left when all nodes are present': `DURABLE_STATE_RESETS ${WIPED}`,
  'a replaced disk counts before its first commit': `EMPTY_STORES_COUNT ${WIPED}`,
  'the voters change before their disks have the state': `VOTERS_CHANGE_BEFORE_COMMIT ${SHRINKING}`,
  'the disks of one epoch count for an acknowledgement in the next': `DISKS_OF_AN_EARLIER_EPOCH ${DURABLE_IN_FLIGHT}`,
  'the next epoch acknowledges a write before all members have seen it begin': `STABLE_WHEN_WRITABLE ${WITH_FOLDERS} IN_FLIGHT`,
  'learners vote': `LEARNERS_VOTE ${WITHOUT_FOLDERS}`,
  'a node keeps the vote that it has delegated': `LEAVER_KEEPS_VOTE ${WITHOUT_FOLDERS}`,
  'a majority goes on without the latest state': `ANY_STATE_WILL_DO ${WITH_FOLDERS}`,
  'writes begin before the epoch is saved': `WRITES_BEFORE_SAVED ${WITH_FOLDERS}`,
  'each node counts by its own list': `OWN_LIST_COUNTS ${GROWING}`,
  'the voters change in one step': 'NO_JOINT_MAJORITY STEPS=5 RESTARTS=0 OLD=1 NEW=7',
  'a ring without the latest state waits for the voters only': `ONLY_VOTERS_HOLD ${GROWING}`,
  'a delegate goes on voting for a node that is back': 'DELEGATION_OUTLIVES_RETURN STEPS=5 RESTARTING=1',
  'a node that is back votes before the epoch is confirmed': 'VOTES_BEFORE_CONFIRMED STEPS=5 RESTARTING=1',
};

describeWith([program('spin'), program('gcc')], 'The model of replicated state', function () {
  this.timeout(300_000);

  for (const [what, macros] of oneIn(4, Object.entries(configurations)))
    it(`loses no acknowledged write with ${what}`, () => assertHolds(MODEL, macros));

  for (const [what, macros] of Object.entries(mutants))
    it(`loses one if ${what}`, () => assertViolates(MODEL, macros));

  it('leaves a founder waiting for its former id if its vote does not move', () =>
    assertViolates(MODEL, `VOTE_STAYS_BEHIND ${FOUNDER_MOVES}`, /restarts/));

  it('leaves all nodes waiting if the voters change before the next ones have caught up', () =>
    assertViolates(MODEL, `NO_CATCH_UP ${DURABLE_GROWING}`, /wipes/));

  it('leaves a majority with its disks waiting if a store has to know the last epoch', () =>
    assertViolates(MODEL, `DISKS_NEED_LAST_EPOCH ${DURABLE}`, /wipes/));
});
