/*
 * A cluster that follows rules.pml, for spin. README.md says what is modelled, and how to run it. One ring runs at a time: a
 * write needs all members of its ring, so rings that overlap in time act as if one followed the other.
 */
#ifndef N
#define N 3
#endif
#ifndef NON_VOTER
#define NON_VOTER 0
#endif
#ifndef OLD
#define OLD (ALL & ~NON_VOTER)
#endif
#ifndef NEW
#define NEW OLD
#endif
#ifndef DURABLE
#define DURABLE 0
#endif
#ifndef FOLDERS
#define FOLDERS (DURABLE * ALL)
#endif
#ifndef RESTARTING
#define RESTARTING ALL
#endif
#ifndef STEPS
#define STEPS 4
#endif
#ifndef RESTARTS
#define RESTARTS 2
#endif
#ifndef WIPES
#define WIPES 0
#endif
#ifndef RELOADED
#define RELOADED 0
#endif
#ifndef IN_FLIGHT
#define IN_FLIGHT 0
#endif
#ifndef FOUNDS
#define FOUNDS 0
#endif
#include "rules.pml"

/* The folders: the hard state, and the epoch of the store. */
byte filed[N], filedVotes, disk[N];
/* The nodes whose memory, and whose store, has every acknowledged write. */
byte current, diskCurrent;
/* The configuration of the last write. */
byte lastWritten = 1;
/* The nodes with the new nodelist, and those whose state comes from a store. */
byte updated, fromDisk, restarts, wipes;
bit hasMoved;

/* The members that have got all messages of the ring so far, and those with its state. */
byte live, loaded, pick;
bit dataCurrent, dataFromDisk;

/* One write is in flight when its ring ends: the nodes whose memory, and whose store, has it, and those where a caller waits. */
byte pending, diskPending, waiting;
bit submitted, storedInItsEpoch, dataPending;

hidden byte wanted, from, top;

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

/* EpochTracker.follow, on the members that get the message. */
inline follow() {
  live = pick; pick = 0;
  EACH(i) {
    if
    :: IN(i, live) ->
       if :: cf[known[i]].epoch != cf[now].epoch -> sawLeave = sawLeave & ~BIT(i); sawReturn = sawReturn & ~BIT(i) :: else fi;
       if :: kept[i] == 0 -> former[i] = 0 :: else fi;
#ifndef FORMER_VOTE_OUTLIVES_SUCCESSOR
       if :: begun && (kept[i] & ring) != 0 -> former[i] = 0 :: else fi;
#endif
       known[i] = now;
       if :: IN(i, loaded) -> holds[i] = data :: else fi
    :: else
    fi
  }
  fromDisk = (dataFromDisk && !begun -> fromDisk | (live & loaded) : fromDisk & ~(live & loaded));
  pending = (dataPending -> pending | (live & loaded) : pending & ~(live & loaded));
  waiting = waiting & pending;
  votes = votes | (live & voting);
  if :: writable -> uninterrupted = uninterrupted | (live & voting) :: else fi
}

/* compareVersions. Of two stores of one epoch, that with all acknowledged writes has the higher position. The write in flight adds one. */
#define RANK(n) (2 * (3 * holds[n] + (IN(n, fromDisk) -> IN(n, current) : 2)) + IN(n, pending))

inline synchronise() {
  ring = pick; pick = 0; wanted = 0; top = 0;
  EACH(i) {
    if
    :: IN(i, ring) ->
       if
       :: RANK(i) > top ->
          top = RANK(i); dataCurrent = IN(i, current); dataFromDisk = IN(i, fromDisk); dataPending = IN(i, pending)
       :: else
       fi;
       wanted = wanted | (IN(i, updated) -> NEW : OLD)
    :: else
    fi
  }
#ifdef GIVES_UP
  if :: (wanted & ~ring) == 0 -> current = current & ring :: else fi;
#ifndef SPARE_KEEPS_VOTE
  /* EpochTracker.stayedWith, when that spare returns. */
  if :: (wanted & ~ring) == 0 -> votes = votes & ring :: else fi;
#endif
#endif
  /* No acknowledged write is overwritten. */
  assert(dataCurrent || (ring & current) == 0);
  EACH(i) { if :: IN(i, ring) && RANK(i) == top -> loaded = loaded | BIT(i) :: else fi }
  decide(wanted);
  /* NonVoterCopies.follow, on the voters that can pass the state on. */
  if
  :: !begun && data > 0 && data >= cf[now].epoch && (ring & NON_VOTER & ~uninterrupted) != 0 ->
     sawReturn = sawReturn | (loaded & OLD); sawLeave = sawLeave & ~loaded
  :: else
  fi;
  /* The only voter begins an epoch, also under another id. */
  assert(!FOUNDS || begun || last > 1 || restarts > 0 || (ring & current) == 0);
  /* Durable state never goes back, and a majority with its disks recovers. While the list changes, all nodes do. */
  assert(!durable || !begun || dataCurrent);
  assert(!durable || begun || wipes > 0 || (NEW == OLD -> !MOST(ring, OLD) : ring != ALL))
}

inline restart(n) {
  holds[n] = disk[n]; known[n] = filed[n]; former[n] = 0;
  current = (current & ~BIT(n)) | (diskCurrent & BIT(n));
  pending = (pending & ~BIT(n)) | (diskPending & BIT(n)); waiting = waiting & ~BIT(n);
  fromDisk = (fromDisk & ~BIT(n)) | (stored & BIT(n));
  uninterrupted = uninterrupted & ~BIT(n); delegated = delegated & ~BIT(n);
  votes = (votes & ~BIT(n)) | (filedVotes & BIT(n));
  /* A node that starts has the present nodelist. */
  updated = updated | BIT(n);
  for (j : 1 .. STEPS) { cf[j].stale = cf[j].stale | (cf[j].back & BIT(n)) }
}

/* EpochTracker.export and import. The process of the new id has ended before, and an empty one gets the former id. */
inline move(old, new) {
  restart(new);
  holds[new] = holds[old]; known[new] = known[old];
  current = current | (IN(old, current) << new); fromDisk = fromDisk | BIT(new);
#ifndef VOTE_STAYS_BEHIND
  former[new] = IN(old, votes & (FOUNDS -> NON_VOTER : ALL)) * (old + 1);
#endif
  restart(old)
}

inline wipe(n) {
  filed[n] = 0; disk[n] = 0;
  filedVotes = filedVotes & ~BIT(n); stored = stored & ~BIT(n);
  diskCurrent = diskCurrent & ~BIT(n); diskPending = diskPending & ~BIT(n)
}

inline save(set) {
  EACH(i) { if :: IN(i, set & FOLDERS) -> filed[i] = known[i] :: else fi }
  filedVotes = (filedVotes & ~set) | (set & FOLDERS & votes)
}

inline commit(set) {
  EACH(i) { if :: IN(i, set) -> disk[i] = data :: else fi }
  stored = stored | set; diskCurrent = diskCurrent | set;
  diskPending = (dataPending -> diskPending | set : diskPending & ~set)
}

inline endRing() {
  ring = 0; live = 0; loaded = 0; voting = 0; now = 0; data = 0;
  dataCurrent = 0; dataFromDisk = 0; dataPending = 0; begun = 0; writable = 0; confirmed = 0;
  EACH(i) { kept[i] = 0 }
  skip
}

#define CAUGHT_UP (ring & (filedVotes | ~FOLDERS) & (durable -> stored : ALL))
#define SUPPORTED(list, configured) (MOST(voting & (configured), TARGET(list)) && MOST(ring, list))

active proctype cluster() {
  d_step {
    last = 1; durable = DURABLE;
    ring = (FOUNDS -> NON_VOTER : OLD | NON_VOTER);
    cf[1].epoch = 1; cf[1].members = ring; cf[1].voters = (FOUNDS -> NON_VOTER : OLD);
    EACH(i) { if :: IN(i, ring) -> known[i] = 1; holds[i] = 1 :: else fi }
    /* The others know of the founder: founding.pml checks that. */
    EACH(i) { if :: FOUNDS -> known[i] = 1 :: else fi }
    votes = ring; uninterrupted = ring; current = ring;
    updated = (NEW == OLD || RELOADED -> ALL : ALL & ~OLD);
    live = ring; loaded = ring; voting = ring; now = 1; data = 1;
    save(ring); wanted = DURABLE * ring; commit(wanted);
    dataCurrent = 1; begun = 1; writable = 1; confirmed = 1
  }
end:
  do
  :: atomic {
       ring == 0 && restarts < RESTARTS;
       select(pick : 0 .. N - 1);
       d_step { if :: IN(pick, RESTARTING) -> restarts++; restart(pick) :: else fi; pick = 0 }
     }
  :: atomic {
       ring == 0 && wipes < WIPES;
       select(pick : 0 .. N - 1);
       d_step { wipes++; wipe(pick); restart(pick); pick = 0 }
     }
#ifdef MOVES
  :: d_step { ring == 0 && !hasMoved && holds[MOVES] > 0; hasMoved = 1; move(MOVES, TO); skip }
#endif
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
  /* Some members save the configuration, and some hear that enough have. For joint consensus they commit the state, too. */
  :: atomic {
       begun && !confirmed;
       if :: durable && writable && cf[now].next != 0 -> some(live & loaded) :: else -> some(live) fi;
       d_step {
#ifndef WRITES_BEFORE_SAVED
         save(pick);
#endif
#ifndef VOTERS_CHANGE_BEFORE_COMMIT
         if :: durable && writable && cf[now].next != 0 -> commit(pick) :: else fi;
#endif
         confirm(pick);
         pick = 0
       }
       if
       :: confirmed ->
          some(live);
          d_step {
            if :: !writable -> voting = ring & ~delegated; confirmed = !durable || cf[now].next == 0 :: else fi;
            writable = 1; follow()
          }
       :: else
       fi
     }
  :: atomic { writable; some(live & FOLDERS); d_step { save(pick); pick = 0 } }
  :: atomic { writable && durable; some(live & loaded); d_step { commit(pick); pick = 0 } }
  /* A write is acknowledged. It builds on all earlier ones, unless no listed node and no non-voter has them any more. */
  :: d_step {
       writable && live == ring && !durable;
       assert(dataCurrent || (current & (NEW | (NON_VOTER & cf[lastWritten].members))) == 0);
       dataCurrent = 1; current = loaded; lastWritten = (NON_VOTER -> now : 1)
     }
  /* A durable write is acknowledged, when the stores of a majority have it. */
  :: atomic {
       writable && live == ring && durable;
       choose(loaded);
       d_step {
         count(pick);
#ifdef NON_VOTER_STORES_COUNT
         majority = MOST(pick, ring);
#endif
         if :: majority || pick == ring -> diskCurrent = 0; commit(pick); current = loaded :: else fi;
         pick = 0
       }
     }
  /* The ring ends while a write is in flight. Some members have it, and some of these on their disks. */
  :: atomic {
       IN_FLIGHT && writable && dataCurrent && !submitted;
       choose(live & loaded); pending = pick;
       choose(durable * pending);
       d_step {
         submitted = 1; waiting = pending; dataPending = 1;
         commit(pick); count(pick); storedInItsEpoch = majority;
         pick = 0; endRing()
       }
     }
  /* EngineStability: a later epoch acknowledges that write, on the conditions of a write of its own. */
  :: atomic {
       writable && dataPending && (waiting & live) != 0;
       choose(durable * (live & loaded));
       d_step {
         commit(pick); count(pick);
         majority = majority || pick == ring || !durable;
#ifdef DISKS_OF_AN_EARLIER_EPOCH
         majority = majority || storedInItsEpoch;
#endif
#ifndef STABLE_WHEN_WRITABLE
         majority = majority && live == ring;
#endif
         if :: majority -> current = current & pending; diskCurrent = diskCurrent & diskPending; waiting = 0 :: else fi;
         pick = 0
       }
     }
  :: atomic {
       confirmed && last < STEPS && (cf[now].next != 0 || (cf[now].voters != TARGET(NEW) && SUPPORTED(NEW, updated) &&
         !(cf[now].voters == OLD && SUPPORTED(OLD, ~updated)))) && MAY_CHANGE(NEW, CAUGHT_UP);
       some(live);
       d_step { changeVoters(NEW); follow() }
     }
  /* A node without a folder delegates its vote to any other. */
  :: atomic {
       writable && last < STEPS && restarts < RESTARTS;
       select(pick : 0 .. N * N - 1);
       if
       :: IN(pick / N, live & voting & RESTARTING & ~FOLDERS) && IN(pick % N, voting) && pick / N != pick % N ->
          d_step {
            from = pick / N;
            step();
            EACH(j) { if :: cf[now].delegate[j] == from + 1 || j == from -> cf[now].delegate[j] = pick % N + 1 :: else fi }
            cf[now].back = cf[now].back & ~BIT(from); cf[now].stale = cf[now].stale & ~BIT(from);
            voting = voting & ~BIT(from); delegated = delegated | BIT(from);
#ifndef LEAVER_KEEPS_VOTE
            votes = votes & ~BIT(from)
#endif
          }
          some(live);
          d_step { follow() }
       :: else -> pick = 0
       fi
     }
  /* The non-voter stops, and some voters hear it leave. */
  :: atomic {
       (live & NON_VOTER) != 0 && restarts < RESTARTS && data > 0 && data >= cf[now].epoch;
       some(live & OLD);
       d_step {
         sawLeave = sawLeave | pick; sawReturn = sawReturn & ~pick; save(pick); pick = 0;
         restarts++; endRing();
         EACH(from) { if :: IN(from, NON_VOTER) -> restart(from) :: else fi }
         skip
       }
     }
  :: d_step { ring != 0; endRing() }
  od
}
