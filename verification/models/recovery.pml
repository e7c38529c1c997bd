/*
 * Recovery of one lock after its Redis primary has restarted or has been replaced.
 *
 * N instances acquire the lock at most once each. The last instance starts at any time, and the others are already running.
 * One more running instance, the operator, can force one release (FORCE). The primary changes EVENTS times. It then has a
 * new id and any earlier state, including the empty one, which covers restarts and promoted replicas. FLUSH adds one flush.
 * With MIGRATION, a Cluster has moved any of the keys to another shard, and the new primary does not know that.
 *
 * Each script is one step. A holder's check, which restores a missing record, is delayed arbitrarily until its deadline.
 * Its reply can be lost, and it can be executed repeatedly, also after the release and on a later primary.
 *
 * Timing assumption: a pause does not end before every holder has received a reply from the new primary. CUTOFF removes
 * this assumption, and LATE removes it only for the short pause of a starting instance.
 *
 * PROP selects a property. A holder is "revoked" after a forced release or a flush, and is exempt from 1 and 2.
 *   1. The lock never has two holders, and no holder is told that it lost the lock.
 *   2. No check succeeds after another instance has acquired the lock, even if that instance has released it since.
 *   3. Tokens increase. With SKEW, the new primary's clock is far behind, and tokens exceed those of the confirmed holders.
 *   4. When all instances have met the primary and repeated their releases, no released lock has a record. With
 *      UNNOTICED, that includes a forced release of which the holder was not notified before the primary changed.
 *   5. A flush starts no full pause, and the records that it removed from their holders are not restored on that primary.
 *
 * SENTINEL selects a separate model with a clock, which is described at the end of this file.
 *
 * Injected bugs:
 *   BUG_NOPAUSE        a new id starts no pause
 *   BUG_NOSHORT        a starting instance starts no pause
 *   BUG_NOPAUSEMARK    the pause does not move the mark ahead of the clock, so a recent verification bypasses it
 *   BUG_CACHE          a recent verification remains valid on a new primary, which lacks the script or is another node
 *   BUG_BUCKET         an id from another bucket is adopted without the end of its pause
 *   BUG_FLUSHPAUSE     a missing server key always starts a pause
 *   BUG_LENGTHEN       an instance that already knows the id lengthens a short pause
 *   BUG_AFTERPAUSE     a record is restored after the pause
 *   BUG_TWICE          a record is restored on the primary that confirmed it last
 *   BUG_OVERWRITE      a restoration overwrites a later token
 *   BUG_NOOVERWRITE    a restoration does not overwrite an earlier token
 *   BUG_NOMARK         a restoration does not raise the mark
 *   BUG_NODEADLINE     a restoration is executed after its deadline
 *   BUG_NOREPEAT       a release is not repeated after a concurrent restoration
 *   BUG_NOREPLAY       a release is not repeated on a new primary
 *   BUG_FORCEINPAUSE   a forced release is executed during the pause
 */
#ifndef PROP
#define PROP 1
#endif

#ifndef SENTINEL

#ifndef N
#define N 3
#endif
#ifndef EVENTS
#define EVENTS 1
#endif
#define OPERATOR N

#define NONE 0
#define SHORT 1
#define FULL 2

#define IDLE 0
#define HOLDING 1
#define RELEASED 2
#define LOST 3

/* The primary. A record is the number of its instance plus 1, and 0 is a missing key. */
byte id = 1, serverKey = 1, record, mark = 1, pause;
/* The state that the next primary starts with. */
byte savedServerKey, savedRecord, savedMark;

byte known[N + 1];        /* the id that the instance met last in this bucket; 0 before it has started */
byte releasedOn[N + 1];   /* the id on which its release was last executed */
byte state[N], token[N];
byte confirmedOn[N];      /* the id that last confirmed the holder's record */
byte inFlight[N];         /* confirmedOn as sent with a check that can still be executed */
bool repeat[N];           /* the release must be repeated after the deadline of that check */
byte forced;              /* the record that the operator released */
bool flushed;

/* Only for the properties. */
bool revoked[N], superseded[N], wiped[N];
byte highest = 1, highestConfirmed;

hidden byte k;

#if N == 2
#define ALL(P) (P(0) && P(1))
#else
#define ALL(P) (P(0) && P(1) && P(2))
#endif
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define ARRIVED(i) (state[i] != HOLDING || confirmedOn[i] == id)
#define SETTLED(i) (!inFlight[i] && !repeat[i] && (!known[i] || known[i] == id) && !REPLAY_DUE(i))

#if defined(CUTOFF)
#define PAUSE_MAY_END true
#elif defined(LATE)
#define PAUSE_MAY_END (pause == SHORT || ALL(ARRIVED))
#else
#define PAUSE_MAY_END ALL(ARRIVED)
#endif

#ifdef BUG_NOPAUSE
#define NEW_ID_PAUSE NONE
#else
#define NEW_ID_PAUSE FULL
#endif
#ifdef BUG_NOSHORT
#define STARTUP_PAUSE NONE
#else
#define STARTUP_PAUSE SHORT
#endif
#ifdef BUG_NOPAUSEMARK
#define MARK_AHEAD false
#else
#define MARK_AHEAD (pause != NONE)
#endif
#ifdef BUG_CACHE
#define RECENTLY_VERIFIED(i) (known[i] != 0)
#else
#define RECENTLY_VERIFIED(i) (known[i] == id)
#endif
#ifdef BUG_FLUSHPAUSE
#define FLUSH_PAUSE FULL
#else
#define FLUSH_PAUSE NONE
#endif
#ifdef BUG_LENGTHEN
#define LENGTHENS(i) (known[i] != 0)
#else
#define LENGTHENS(i) (known[i] != 0 && known[i] != id)
#endif
#if defined(BUG_AFTERPAUSE) || defined(BUG_NOPAUSE)
#define IN_TIME true
#else
#define IN_TIME (pause != NONE)
#endif
#ifdef BUG_TWICE
#define OTHER_SERVER(i) true
#else
#define OTHER_SERVER(i) (inFlight[i] != id)
#endif
#if defined(BUG_OVERWRITE)
#define REPLACEABLE(i) true
#elif defined(BUG_NOOVERWRITE)
#define REPLACEABLE(i) (!record)
#else
#define REPLACEABLE(i) (!record || token[record - 1] < token[i])
#endif
#ifdef BUG_NODEADLINE
#define DEADLINE_PASSED(i) true
#else
#define DEADLINE_PASSED(i) (!inFlight[i])
#endif
#ifdef BUG_NOREPLAY
#define REPLAY_DUE(i) false
#else
#define REPLAY_DUE(i) (state[i] == RELEASED && releasedOn[i] != known[i])
#endif
#ifdef BUG_FORCEINPAUSE
#define MAY_FORCE true
#else
#define MAY_FORCE (pause == NONE)
#endif
#ifdef UNNOTICED
#define FORCE_STANDS true
#else
#define FORCE_STANDS (releasedOn[OPERATOR] == id)
#endif

/* The server's part of a verification. The instance learns the id only from the reply. */
inline verify(i) {
  k = pause;
  if
  :: serverKey == id -> if :: pause == SHORT && LENGTHENS(i) -> pause = FULL :: else fi
  :: !serverKey && known[i] == id -> pause = FLUSH_PAUSE
  :: !serverKey && !known[i] -> pause = STARTUP_PAUSE
  :: else -> pause = NEW_ID_PAUSE
  fi;
  assert(PROP != 5 || pause != FULL || k == FULL || (id > 1 && known[i] != id));
  serverKey = id;
  if :: pause != NONE -> mark = MAX(mark, 1) :: else fi
}

inline visit(i) {
  verify(i); known[i] = id
}

inline acquire(i) {
#ifdef SKEW
  token[i] = mark + 1;
#else
  token[i] = MAX(mark, highest) + 1;
#endif
#if defined(SKEW) && !defined(ALLTOKENS)
  assert(PROP != 3 || token[i] > highestConfirmed);
#else
  assert(PROP != 3 || token[i] > highest);
#endif
  for (k : 0 .. N - 1) {
    if
    :: state[k] == HOLDING && !revoked[k] -> assert(PROP != 1); superseded[k] = (PROP == 2)
    :: else
    fi
  };
  mark = token[i]; highest = MAX(highest, mark);
  record = i + 1; state[i] = HOLDING; confirmedOn[i] = id
}

inline check(i) {
  verify(i);
  if
  :: record != i + 1 && IN_TIME && OTHER_SERVER(i) && REPLACEABLE(i) ->
     assert(!wiped[i]);
#ifndef BUG_NOMARK
     mark = MAX(mark, token[i]);
#endif
     record = i + 1
  :: else
  fi
}

inline reply(i) {
  known[i] = id; inFlight[i] = 0;
  if
  :: state[i] == HOLDING && record == i + 1 ->
     assert(!superseded[i]);
     confirmedOn[i] = id;
     if :: PROP == 3 && id > 1 -> highestConfirmed = MAX(highestConfirmed, token[i]) :: else fi
  :: state[i] == HOLDING && record != i + 1 ->
     assert(PROP != 1 || revoked[i]);
     state[i] = LOST; confirmedOn[i] = 0
  :: else
  fi
}

inline release(i) {
  visit(i);
  if :: record == i + 1 -> record = 0 :: else fi;
  releasedOn[i] = id
}

proctype instance(byte i) {
end:
  do
  :: d_step { visit(i) }
  :: d_step { state[i] == IDLE && known[i] -> visit(i); if :: pause == NONE && !record -> acquire(i) :: else fi }
  :: d_step { state[i] == IDLE && RECENTLY_VERIFIED(i) && mark && !MARK_AHEAD && !record -> acquire(i); confirmedOn[i] = known[i] }
  :: d_step { state[i] == HOLDING && !inFlight[i] -> inFlight[i] = confirmedOn[i] }
  :: d_step { inFlight[i] -> check(i); reply(i) }
  :: d_step { inFlight[i] -> check(i) }         /* the reply is lost */
  :: d_step { inFlight[i] -> inFlight[i] = 0 }  /* the command's deadline passes */
  :: d_step {
       state[i] == HOLDING -> release(i); state[i] = RELEASED; confirmedOn[i] = 0;
#ifndef BUG_NOREPEAT
       repeat[i] = (inFlight[i] != 0)
#endif
     }
  :: d_step {  /* the holder is notified of a forced release */
       forced == i + 1 && state[i] == HOLDING ->
       state[i] = RELEASED; confirmedOn[i] = 0; releasedOn[i] = releasedOn[OPERATOR]; repeat[i] = (inFlight[i] != 0)
     }
  :: d_step { repeat[i] && DEADLINE_PASSED(i) -> release(i); repeat[i] = false }
  :: d_step { REPLAY_DUE(i) -> release(i) }
  :: d_step { record == i + 1 && state[i] != HOLDING -> record = 0 }  /* a record without a holder expires */
#ifdef BUG_BUCKET
  :: d_step { known[i] -> known[i] = id }
#endif
  od
}

proctype operator() {
end:
  do
  :: d_step { visit(OPERATOR) }
  :: d_step {
       !forced -> visit(OPERATOR);
       if
       :: record && MAY_FORCE -> forced = record; revoked[record - 1] = true; record = 0; releasedOn[OPERATOR] = id
       :: else
       fi
     }
  od
}

init {
  atomic {
    known[0] = 1; known[N - 2] = 1;
    run instance(0); run instance(1);
#if N == 3
    run instance(2);
#endif
#ifdef FORCE
    known[OPERATOR] = 1; run operator()
#endif
  };
end:
  do
  :: d_step { id <= EVENTS -> savedServerKey = serverKey; savedRecord = record; savedMark = mark }
  :: d_step { id <= EVENTS -> savedServerKey = 0; savedRecord = 0; savedMark = 0 }
#ifdef MIGRATION
  :: d_step { id <= EVENTS -> savedServerKey = 0 }
  :: d_step { id <= EVENTS -> savedRecord = 0 }
  :: d_step { id <= EVENTS -> savedMark = 0 }
#endif
  :: d_step {
       id <= EVENTS -> id++; serverKey = savedServerKey; record = savedRecord; mark = savedMark; pause = NONE;
       for (k : 0 .. N - 1) { wiped[k] = false };
       if :: id > EVENTS -> savedServerKey = 0; savedRecord = 0; savedMark = 0 :: else fi
     }
  :: d_step { pause != NONE && PAUSE_MAY_END -> pause = NONE }
#ifdef FLUSH
  :: d_step {
       !flushed ->
       for (k : 0 .. N - 1) {
         revoked[k] = revoked[k] || state[k] == HOLDING;
         wiped[k] = PROP == 5 && confirmedOn[k] == id && (!inFlight[k] || inFlight[k] == id)
       };
       flushed = true; serverKey = 0; record = 0; mark = 0; pause = NONE
     }
#endif
  :: d_step {
       PROP == 4 && record && pause == NONE && ALL(SETTLED) ->
       assert(state[record - 1] != RELEASED && !(record == forced && FORCE_STANDS))
     }
  od
}

#else

/*
 * A failover by Sentinels while one instance still reaches the former primary. One tick is 250 ms.
 *
 * The former primary has lost its replica, so the instance acquires there only for VALID ticks after it sent a query that a
 * majority of the Sentinels answered with that primary. A majority can still name it for LAG ticks after the promotion. The
 * new primary's pause starts at any time after the promotion. No acquisition may succeed on the former primary once
 * that pause has ended.
 *
 * Injected bugs: BUG_NOCONFIRM (the Sentinels are not queried), BUG_FROMREPLY (the validity starts with the reply).
 */
#define PAUSE 6
#ifndef VALID
#define VALID 5
#endif
#ifndef LAG
#define LAG 1
#endif

#ifdef BUG_NOCONFIRM
#define CONFIRMED true
#else
#define CONFIRMED (valid > 0)
#endif
#define NAMES_FORMER (!promoted || lag > 0)
#define OPEN (paused && pause == 0)
#define COUNT_DOWN(t) t = (t > 0 -> t - 1 : 0)

bool promoted, paused, replying;
byte lag, pause, valid, replyValid;  /* remaining ticks */

init {
  do
  :: d_step { !promoted -> promoted = true; lag = LAG }
  :: d_step { promoted && !paused -> paused = true; pause = PAUSE }
  :: d_step { NAMES_FORMER && !replying -> replying = true; replyValid = VALID }
  :: d_step {
       replying -> replying = false;
#ifdef BUG_FROMREPLY
       replyValid = VALID;
#endif
       valid = replyValid; replyValid = 0
     }
  :: d_step { CONFIRMED -> assert(!OPEN) }
  :: d_step { COUNT_DOWN(lag); COUNT_DOWN(pause); COUNT_DOWN(valid); COUNT_DOWN(replyValid) }
  od
}

#endif
