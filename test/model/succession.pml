/*
 * The rules of packages/sdk/src/replication/succession.ts, for spin. README.md says what is modelled, and how to run it.
 * Sets of nodes are bit masks. One ring runs at a time: a write needs all members of its ring, so rings that overlap in time
 * act as if one followed the other.
 */
#ifndef N
#define N 3
#endif
#define ALL ((1 << N) - 1)
/* The nodelist at the start and after the rollout, and the nodes with a folder. */
#ifndef OLD
#define OLD ALL
#endif
#ifndef NEW
#define NEW OLD
#endif
#ifndef FOLDERS
#define FOLDERS 0
#endif
/* Bounds: standings (epochs and steps), restarts, and the nodes that restart or leave. */
#ifndef MORTAL
#define MORTAL ALL
#endif
#ifndef STEPS
#define STEPS 4
#endif
#ifndef RESTARTS
#define RESTARTS 2
#endif

#define BIT(n) (1 << (n))
#define IN(n, set) (((set) >> (n)) & 1)
#define SIZE(set) (IN(0, set) + IN(1, set) + IN(2, set) + IN(3, set) + IN(4, set))
#define MOST(set, list) (2 * SIZE((set) & (list)) > SIZE(list))
#define EACH(n) for (n : 0 .. N - 1)

typedef Standing {
  byte epoch, source, members, voters, next;
  byte heir[N];  /* of each seat: the node that votes for it, plus 1 */
  byte back;     /* seats whose proxy counts only with the present process of that node */
  byte stale     /* seats whose proxy counts only with a process that has ended */
}
/* In the order of (epoch, step). 0 stands for none. An epoch has the number of its first standing. */
Standing st[STEPS + 1];
byte last;

byte known[N], filed[N], holds[N];
byte remembers, unbroken, filedRemembers, bequeathed, updated, restarts;
/* The nodes whose data has every acknowledged write. */
byte current;

/* The ring, and its members that have got all its messages so far. The others have fallen behind for good. */
byte ring, live, loaded, voting, now, data, pick;
bit dataCurrent, begun, writable, confirmed;

hidden byte i, j, votes, wanted, savers, from;
hidden byte majority;

inline choose(set) {
  pick = 0;
  if :: IN(0, set) -> pick = pick | 1 :: skip fi;
  if :: IN(1, set) -> pick = pick | 2 :: skip fi;
  if :: IN(2, set) -> pick = pick | 4 :: skip fi;
  if :: IN(3, set) -> pick = pick | 8 :: skip fi;
  if :: IN(4, set) -> pick = pick | 16 :: skip fi
}

/* The members that get a message, finish loading, or save. */
inline some(set) {
#ifdef IN_STEP
  if :: pick = set :: pick = 0 fi
#else
  choose(set)
#endif
}

/* Succession.isMajority */
inline count(set) {
  votes = set;
  EACH(j) {
    if
    :: st[now].heir[j] > 0 && IN(st[now].heir[j] - 1, set) && !IN(j, st[now].stale) &&
       (!IN(j, st[now].back) || IN(j, ring & ~bequeathed)) -> votes = votes | BIT(j)
    :: else
    fi
  }
  majority = MOST(votes, st[now].voters) && (st[now].next == 0 || MOST(votes, st[now].next))
}

inline step() {
  last++;
  st[last].epoch = st[now].epoch; st[last].source = st[now].source; st[last].members = st[now].members;
  st[last].voters = st[now].voters; st[last].next = st[now].next;
  st[last].back = st[now].back; st[last].stale = st[now].stale;
  EACH(j) { st[last].heir[j] = st[now].heir[j] }
  now = last;
  confirmed = 0
}

/* Lineage.follow, on the members that get the message. */
inline follow() {
  live = pick; pick = 0;
  EACH(i) {
    if
    :: IN(i, live) ->
       known[i] = now;
       if :: IN(i, loaded) -> holds[i] = data :: else fi
    :: else
    fi
  }
  remembers = remembers | (live & voting);
  if :: writable -> unbroken = unbroken | (live & voting) :: else fi
}

inline begin() {
  step();
  if :: st[now].voters == 0 -> st[now].voters = NEW; voting = ring & ~bequeathed :: else fi;
  st[now].epoch = now; st[now].source = data; st[now].members = ring;
  EACH(j) {
    if
    :: st[now].heir[j] > 0 && IN(j, ring & ~bequeathed) ->
       st[now].stale = st[now].stale & ~BIT(j);
       if
       :: IN(j, voting) -> st[now].heir[j] = 0; st[now].back = st[now].back & ~BIT(j)
#ifndef PROXY_OUTLIVES_RETURN
       :: else -> st[now].back = st[now].back | BIT(j)
#else
       :: else
#endif
       fi
    :: else
    fi
  }
#ifdef VOTES_BEFORE_CONFIRMED
  voting = ring & ~bequeathed;
#endif
  data = now;
  begun = 1
}

/* The constructor of Succession, and findGround. The quorum provider is left out: it can only forbid more. */
inline synchronise() {
  ring = pick; pick = 0; wanted = 0; dataCurrent = 0;
  EACH(i) {
    if
    :: IN(i, ring) ->
       if :: known[i] > now -> now = known[i] :: else fi;
       if :: holds[i] > data -> data = holds[i]; dataCurrent = IN(i, current) :: else fi;
       wanted = wanted | (IN(i, updated) -> NEW : OLD)
    :: else
    fi
  }
  /* No acknowledged write is overwritten. */
  assert(dataCurrent || (ring & current) == 0);
  EACH(i) { if :: IN(i, ring) && holds[i] == data -> loaded = loaded | BIT(i) :: else fi }
#ifdef LEARNERS_VOTE
  voting = ring;
#else
  voting = ring & remembers;
#endif
  EACH(i) {
    if
    :: IN(i, voting & unbroken & st[now].members) &&
       st[known[i]].epoch < st[now].epoch && data > 0 && data >= st[now].source && data < st[now].epoch ->
       data = st[now].epoch
    :: else
    fi
  }
  count(voting);
#ifdef OWN_LIST_COUNTS
  majority = majority || ((ring & updated) != 0 && MOST(voting, NEW));
#endif
#ifndef ONLY_VOTERS_HOLD
  if :: data < st[now].epoch -> wanted = wanted | st[now].members :: else fi;
#endif
  if
  :: ((wanted | st[now].voters | st[now].next) & ~ring) == 0 -> begin()
#ifdef ANY_STATE_WILL_DO
  :: else -> if :: majority -> begin() :: else fi
#else
  :: else -> if :: majority && data >= st[now].epoch -> begin() :: else fi
#endif
  fi
}

inline restart(n) {
  restarts++;
  holds[n] = 0; known[n] = filed[n];
  current = current & ~BIT(n); unbroken = unbroken & ~BIT(n); bequeathed = bequeathed & ~BIT(n);
  remembers = (remembers & ~BIT(n)) | (filedRemembers & BIT(n));
  /* A node that starts has the present nodelist. */
  updated = updated | BIT(n);
  for (j : 1 .. STEPS) { st[j].stale = st[j].stale | (st[j].back & BIT(n)) }
}

inline save(set) {
  EACH(i) { if :: IN(i, set & FOLDERS) -> filed[i] = known[i] :: else fi }
  filedRemembers = (filedRemembers & ~set) | (set & FOLDERS & remembers)
}

#define SUPPORTED(list, configured) MOST(voting & (configured), list)

active proctype cluster() {
  d_step {
    last = 1;
    st[1].epoch = 1; st[1].members = OLD; st[1].voters = OLD;
    EACH(i) { if :: IN(i, OLD) -> known[i] = 1; holds[i] = 1 :: else fi }
    remembers = OLD; unbroken = OLD; current = OLD;
    updated = (NEW == OLD -> ALL : ALL & ~OLD);
    save(OLD);
    ring = OLD; live = OLD; loaded = OLD; voting = OLD; now = 1; data = 1;
    dataCurrent = 1; begun = 1; writable = 1; confirmed = 1
  }
end:
  do
  :: atomic {
       ring == 0 && restarts < RESTARTS;
       select(pick : 0 .. N - 1);
       d_step { if :: IN(pick, MORTAL) -> restart(pick) :: else fi; pick = 0 }
     }
  :: atomic { ring == 0 && updated != ALL; choose(ALL & ~updated); updated = updated | pick; pick = 0 }
  /* A ring forms. Some members finish its synchronisation, and some of these get the whole state. */
  :: atomic {
       ring == 0 && last < STEPS;
       choose(ALL);
       if
       :: pick == 0
       :: else ->
          d_step { synchronise() }
          some(ring & ~loaded); loaded = loaded | pick;
          some(ring);
          d_step {
            current = (dataCurrent -> current | (pick & loaded) : current);
            follow()
          }
       fi
     }
  /* Some members save the standing, and some hear that enough have. */
  :: atomic {
       begun && !confirmed;
       some(live);
       d_step {
         savers = pick;
#ifndef WRITES_BEFORE_SAVED
         save(savers);
#endif
         count(savers & voting);
         confirmed = majority || savers == ring;
         pick = 0
       }
       if
       :: confirmed ->
          some(live);
          d_step { if :: !writable -> voting = ring & ~bequeathed :: else fi; writable = 1; follow() }
       :: else
       fi
     }
  :: atomic { writable; some(live & FOLDERS); d_step { save(pick); pick = 0 } }
  /* A write is acknowledged. It builds on all earlier ones, unless no listed node has them any more. */
  :: d_step {
       writable && live == ring;
       assert(dataCurrent || (current & NEW) == 0);
       dataCurrent = 1; current = loaded
     }
  :: atomic {
       confirmed && last < STEPS && st[now].next == 0 && st[now].voters != NEW &&
         !SUPPORTED(OLD, ~updated) && SUPPORTED(NEW, updated);
       some(live);
#ifdef NO_JOINT_MAJORITY
       d_step { step(); st[now].voters = NEW; follow() }
#else
       d_step { step(); st[now].next = NEW; follow() }
#endif
     }
  :: atomic {
       confirmed && last < STEPS && st[now].next != 0;
       some(live);
       d_step { step(); st[now].voters = NEW; st[now].next = 0; follow() }
     }
  /* A node without a folder bequeaths its vote to any other. */
  :: atomic {
       writable && last < STEPS && restarts < RESTARTS;
       select(pick : 0 .. N * N - 1);
       if
       :: IN(pick / N, live & voting & MORTAL & ~FOLDERS) && IN(pick % N, voting) && pick / N != pick % N ->
          d_step {
            from = pick / N;
            step();
            EACH(j) { if :: st[now].heir[j] == from + 1 || j == from -> st[now].heir[j] = pick % N + 1 :: else fi }
            st[now].back = st[now].back & ~BIT(from); st[now].stale = st[now].stale & ~BIT(from);
            voting = voting & ~BIT(from); bequeathed = bequeathed | BIT(from);
#ifndef LEAVER_KEEPS_VOTE
            remembers = remembers & ~BIT(from)
#endif
          }
          some(live);
          d_step { follow() }
       :: else -> pick = 0
       fi
     }
  :: d_step {
       ring != 0;
       ring = 0; live = 0; loaded = 0; voting = 0; now = 0; data = 0;
       dataCurrent = 0; begun = 0; writable = 0; confirmed = 0
     }
  od
}
