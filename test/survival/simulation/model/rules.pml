/*
 * The rules of packages/contract/src/replication/epoch-decision.ts. epochs.pml searches all of their states, and traces.test.ts
 * holds the decisions of the TypeScript against them. Sets of nodes are bit masks.
 */
#define ALL ((1 << N) - 1)
#define BIT(n) (1 << (n))
#define IN(n, set) (((set) >> (n)) & 1)
#define SIZE(set) (IN(0, set) + IN(1, set) + IN(2, set) + IN(3, set) + IN(4, set))
#define MOST(set, list) (2 * SIZE((set) & (list)) > SIZE(list))
#define MEETS_EACH_MAJORITY(set) (!MOST(ALL & ~(set), cf[now].voters) && !MOST(ALL & ~(set), cf[now].next))
#define EACH(n) for (n : 0 .. N - 1)

typedef Config {
  byte epoch, source, members, voters, next;
  byte delegate[N];  /* of each voter: the node that votes for it, plus 1 */
  byte back;         /* voters whose delegation counts only with their present process */
  byte stale         /* voters whose delegation counts only with a process that has ended */
}
/* In the order of (epoch, step). 0 stands for none. An epoch has the number of its first configuration. */
Config cf[STEPS + 1];
byte last;

/* What the nodes report: their configuration, the epoch of their state, and their flags. */
byte known[N], holds[N];
byte votes, uninterrupted, delegated, stored;
bit durable;
/* The voters that have seen each non-voter of their epoch leave, and those that have seen one get the state again. */
byte sawLeave, sawReturn;
/* Of each node: the id whose vote its process has kept, plus 1. */
byte former[N];

/* The members that run the engine, and their decision. */
byte ring, voting, now, data;
bit begun, writable, confirmed;
/* EpochDecision.moved: of each member, the former id whose vote counts on this ring, as a set. */
byte kept[N];
#define KEPT_BY(n, set) (IN(n, set) * kept[(n) % N])
#define KEPT(set) (KEPT_BY(0, set) | KEPT_BY(1, set) | KEPT_BY(2, set) | KEPT_BY(3, set) | KEPT_BY(4, set))
/* EpochDecision.votesOf */
#define VOTES_OF(set) (((set) & voting) | (KEPT(set) & ~voting))

/* Only traces set these, because the search has one history: members that cannot show their files, and members without any. */
hidden byte suspended, bare, nodelist, forced;
#define NO_VOTERS(set) ((set) & ~(cf[now].voters | cf[now].next))

hidden byte i, j, tally, awaited, majority, everybody, knowsLastEpoch, hasLatest;

/* EpochDecision.isMajority */
inline count(set) {
  tally = set;
#ifdef IDLE_VOTES
  tally = tally | IDLE_VOTES;
#endif
  EACH(j) {
    if
    :: cf[now].delegate[j] > 0 && IN(cf[now].delegate[j] - 1, set) && !IN(j, cf[now].stale) &&
       (!IN(j, cf[now].back) || IN(j, ring & ~delegated)) -> tally = tally | BIT(j)
    :: else
    fi
  }
  majority = MOST(tally, cf[now].voters) && (cf[now].next == 0 || MOST(tally, cf[now].next))
}

inline confirm(savers) {
  count(VOTES_OF(savers));
  confirmed = majority || savers == ring
}

inline step() {
  last++;
  cf[last].epoch = cf[now].epoch; cf[last].source = cf[now].source; cf[last].members = cf[now].members;
  cf[last].voters = cf[now].voters; cf[last].next = cf[now].next;
  cf[last].back = cf[now].back; cf[last].stale = cf[now].stale;
  EACH(j) { cf[last].delegate[j] = cf[now].delegate[j] }
  now = last;
  confirmed = 0
}

/* EpochDecision.changeVoters. A learner does not become a voter. */
#define TARGET(list) ((list) & (cf[now].voters | voting))
/* `caughtUp` has the members that have saved their vote and the state. */
#ifdef NO_CATCH_UP
#define MAY_CHANGE(list, caughtUp) 1
#else
#define MAY_CHANGE(list, caughtUp) (cf[now].next != 0 || !durable || MOST(cf[now].voters, TARGET(list)) || MOST(caughtUp, TARGET(list)))
#endif
inline changeVoters(list) {
  step();
  if
  :: cf[now].next != 0 -> cf[now].voters = cf[now].next; cf[now].next = 0
#ifdef NO_JOINT_MAJORITY
  :: else -> cf[now].voters = TARGET(list)
#else
  :: else -> cf[now].next = TARGET(list)
#endif
  fi
}

inline begin(listed) {
  step();
  if :: cf[now].voters == 0 -> cf[now].voters = listed; voting = ring & ~delegated :: else fi;
  cf[now].epoch = now; cf[now].source = data; cf[now].members = ring;
  EACH(j) {
    if
    :: cf[now].delegate[j] > 0 && IN(j, ring & ~delegated) ->
       cf[now].stale = cf[now].stale & ~BIT(j);
       if
       :: IN(j, voting) -> cf[now].delegate[j] = 0; cf[now].back = cf[now].back & ~BIT(j)
#ifndef DELEGATION_OUTLIVES_RETURN
       :: else -> cf[now].back = cf[now].back | BIT(j)
#else
       :: else
#endif
       fi
    :: else
    fi
  }
#ifdef VOTES_BEFORE_CONFIRMED
  voting = ring & ~delegated;
#endif
  data = now;
  begun = 1
}

/* The constructor of EpochDecision, and startReason. `listed` has the nodes in any member's nodelist. */
inline decide(listed) {
  EACH(i) {
    if :: IN(i, ring) && known[i] > now -> now = known[i] :: else fi;
    if :: IN(i, ring) && holds[i] > data -> data = holds[i] :: else fi
  }
#ifdef LEARNERS_VOTE
  voting = ring;
#else
  voting = ring & votes;
#endif
  EACH(i) {
    if
#ifdef FORMER_VOTE_OUTLIVES_EPOCH
    :: IN(i, ring) && former[i] > 0 -> kept[i] = BIT(former[i] - 1)
#else
    :: IN(i, ring) && former[i] > 0 && cf[known[i]].epoch == cf[now].epoch -> kept[i] = BIT(former[i] - 1)
#endif
    :: else
    fi
  }
  /* EpochDecision.neverWritten */
  EACH(i) {
    if
    :: IN(i, voting & uninterrupted & cf[now].members) &&
       cf[known[i]].epoch < cf[now].epoch && data > 0 && data >= cf[now].source && data < cf[now].epoch ->
       data = cf[now].epoch
    :: else
    fi
  }
  hasLatest = data > 0 && data >= cf[now].epoch;
  awaited = listed | cf[now].voters | cf[now].next;
  /* EpochDecision.haveNonVotersLeft */
  tally = 0;
  EACH(i) { if :: IN(i, ring) && cf[known[i]].epoch == cf[now].epoch -> tally = tally | BIT(i) :: else fi }
#ifdef RETURN_IGNORED
  tally = (tally & (sawLeave | sawReturn)) != 0;
#else
  tally = (tally & sawLeave) != 0 && (tally & sawReturn) == 0;
#endif
#ifndef ONLY_VOTERS_HOLD
  if :: !hasLatest && !tally -> awaited = awaited | cf[now].members :: else fi;
#endif
#ifdef GIVES_UP
  /* Flag.allPresent */
  if :: ((listed) & ~ring) == 0 -> awaited = 0 :: else fi;
#endif
  everybody = (awaited & ~(ring | KEPT(ring))) == 0;
  count(VOTES_OF(ring));
#ifdef OWN_LIST_COUNTS
  majority = majority || MOST(voting, listed);
#endif
  knowsLastEpoch = majority || (everybody && (!durable || MEETS_EACH_MAJORITY(voting)));
  /* EpochDecision.mayBeForeign */
  knowsLastEpoch = knowsLastEpoch &&
    !(durable && !forced && NO_VOTERS(suspended) != 0 && !MOST(ring | NO_VOTERS(bare), nodelist));
  /* EpochDecision.hasAllCommits */
#ifdef EMPTY_STORES_COUNT
  hasLatest = hasLatest || (durable && data > 0);
#endif
#ifndef DISKS_NEED_LAST_EPOCH
  hasLatest = hasLatest || (durable && data > 0 &&
    ((everybody && (cf[now].members & ~voting) == 0 && data >= cf[now].source) ||
     MEETS_EACH_MAJORITY(voting & stored)));
#endif
#ifdef ANY_STATE_WILL_DO
  hasLatest = 1;
#endif
#ifdef DURABLE_STATE_RESETS
  knowsLastEpoch = knowsLastEpoch || everybody; hasLatest = hasLatest || everybody;
#endif
  if :: knowsLastEpoch && (hasLatest || (everybody && !durable)) -> begin(listed) :: else fi
}

/*
 * startReason and firstVoters, if no member knows a configuration. `sighted` has the nodes that may have the state, and
 * `late` says that the founding timeout has expired on all members.
 */
hidden byte founded, firstVoters;
inline found(list, sighted, late) {
  founded = now == 0 && ((((list) | (sighted)) & ~(ring | bare)) == 0 || (late && MOST(ring | bare, list)));
  firstVoters = ((ring & (list)) != 0 -> ring & (list) : ring)
}
