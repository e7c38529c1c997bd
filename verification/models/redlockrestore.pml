/*
 * Restoring the record of a held Redlock lock on a server that lacks it (rule R15).
 *
 * The holder starts with its record on any majority of N servers. A restoration has four steps:
 *   reserve  acquire the lock on the server under a new id; this placeholder never counts for the holder
 *   pause    wait for one node timeout, so that a release that had already begun has been confirmed or has timed out
 *   verify   check, one server after the other, that a majority still has the holder's record
 *   replace  write the holder's record and mark, if the server still has this placeholder
 * NR restorations run concurrently, at any time and for any server. Each command can be lost or delayed without limit.
 * Placeholders and the holder's records disappear at any time, which covers expiry, eviction and restarts without data.
 *
 * A release (by the holder or forced) and a competing acquisition reach the servers one by one. They know nothing about
 * restoration, so they also represent instances of earlier versions. The competitor's records stay while it needs them:
 * this is the rule that a server which lost its data stays down for the ttl (see redlock.pml for a violation of it).
 *
 * Checked: a renewal does not succeed if it began after
 *   1. a competitor acquired the lock, even if the competitor has released it since
 *   2. a release was confirmed by a majority
 * PROP selects one of the two. Property 1 is checked without the pause, so it does not depend on any timeout.
 *
 * ROLLING: no message is lost, and the operator restarts every server without its data, in any order. The lock was acquired
 * on all servers, or while the first one was down. The operator waits for a restoration before the next restart. Checked:
 *   3. the running servers always include a majority with the holder's record
 *   4. they always include a majority with the holder's token in the mark, so that the next token is higher with any clocks
 * HASTY: the operator does not wait. This is a limit, not a bug, and also the fate of a lock that is not renewed.
 *
 * Planted bugs: BUG_DIRECT (verify, then write the record wherever the lock is free), BUG_VERIFYFIRST (verify before
 * reserving), BUG_COUNTPLACE (the reserved server counts in the verification), BUG_SAMEID (all placeholders have one id),
 * BUG_NOPAUSE, BUG_NOMARK (the mark is not restored), BUG_NORESTORE.
 *
 * Found by it: a majority in the renewal that finds the gap is not sufficient (BUG_DIRECT, BUG_VERIFYFIRST). Without the
 * pause, a forced release can be confirmed by two servers of which the first has been restored in the meantime.
 */
#ifndef N
#define N 3
#endif
#ifndef NR
#define NR 2
#endif
#ifndef PROP
#define PROP 1
#endif
#define Q (N / 2 + 1)

#define FREE 0
#define HOLDER 1
#define COMPETITOR 2
#define PLACEHOLDER 3     /* and above: one id for each restoration */

#ifdef BUG_SAMEID
#define placeholder(r) PLACEHOLDER
#else
#define placeholder(r) (PLACEHOLDER + (r))
#endif
#ifdef BUG_COUNTPLACE
#define CONFIRMS(s) (record[s] == HOLDER || record[s] == placeholder(r))
#else
#define CONFIRMS(s) (record[s] == HOLDER)
#endif
#ifdef BUG_DIRECT
#define REPLACEABLE(s) (record[s] == FREE)
#else
#define REPLACEABLE(s) (record[s] == placeholder(r))
#endif

byte record[N];
bool marked[N];   /* the mark is at least the holder's token; ROLLING only */
bool releasing;   /* a release has been sent, and its replies still count */
bool over;        /* the holder must not renew any more */
bool seen[N];     /* has had the holder's record since then, so a slow renewal could count it */

inline observe(s) {
  if
  :: over ->
     for (s : 0 .. N - 1) { seen[s] = seen[s] || record[s] == HOLDER; yes = yes + seen[s] };
     assert(yes < Q);
     s = 0; yes = 0
  :: else
  fi
}

/* Selects a server that is not in the set, and adds it. */
inline pick(set, s) {
  if
  :: !(set & 1) -> s = 0
  :: !(set & 2) -> s = 1
  :: !(set & 4) -> s = 2
#if N == 5
  :: !(set & 8) -> s = 3
  :: !(set & 16) -> s = 4
#endif
  fi;
  set = set | (1 << s)
}

inline reserve() {
  atomic { record[target] == FREE -> record[target] = placeholder(r) }
}

/* Blocks permanently if there is no majority. */
inline verify() {
  do
  :: atomic { yes < Q -> pick(asked, s); if :: CONFIRMS(s) -> yes++ :: else fi; s = 0 }
  :: atomic { yes == Q -> yes = 0; asked = 0; break }
  od
}

inline replace() {
  atomic {
    if
    :: REPLACEABLE(target) ->
       record[target] = HOLDER;
#if defined(ROLLING) && !defined(BUG_NOMARK)
       marked[target] = true;
#endif
       observe(s)
    :: else
    fi;
    target = 0
  }
}

inline restore() {
#if defined(BUG_DIRECT)
  verify();
#elif defined(BUG_VERIFYFIRST)
  verify(); reserve(); !releasing;
#elif defined(BUG_NOPAUSE)
  reserve(); verify();
#else
  reserve(); !releasing; verify();
#endif
  replace()
}

#ifdef ROLLING

inline check() {
  atomic {
    for (s : 0 .. N - 1) { yes = yes + (record[s] == HOLDER); asked = asked + marked[s] };
    assert(yes >= Q);
    assert(asked >= Q);
    yes = 0; asked = 0; s = 0
  }
}

/* A server that is down and a server that is empty are the same here. */
init {
  byte r, target, s, asked, yes, restarted;
  for (s : 0 .. N - 1) { record[s] = HOLDER; marked[s] = true };
  do
  :: restarted != (1 << N) - 1 ->
     pick(restarted, target);
     record[target] = FREE; marked[target] = false;
     check();
#ifndef BUG_NORESTORE
     if
     :: restore()
#ifdef HASTY
     :: skip
#endif
     fi
#endif
  :: else -> break
  od
}

#else

/* A process that stops at any point represents a lost command or reply. */
proctype restoration(byte r) {
  byte target, s, asked, yes;
  atomic { pick(asked, target); asked = 0 };
  restore()
}

proctype release() {
  byte s, asked, yes;
  releasing = true;
  do
  :: atomic { yes < Q -> pick(asked, s); if :: record[s] == HOLDER -> record[s] = FREE; yes++ :: else fi; s = 0 }
  :: atomic { over = (yes == Q); releasing = false; asked = 0; yes = 0; observe(s); break }
  od
}

proctype competitor() {
  byte s, asked, yes;
  do
  :: atomic { yes < Q -> pick(asked, s); if :: record[s] == FREE -> record[s] = COMPETITOR; yes++ :: else fi; s = 0 }
  :: atomic { over = (yes == Q); asked = 0; yes = 0; observe(s); break }
  od;
  atomic { for (s : 0 .. N - 1) { if :: record[s] == COMPETITOR -> record[s] = FREE :: else fi }; s = 0 }
}

init {
  byte s, set, held;
  atomic {
    do
    :: held >= Q -> break
    :: pick(set, s); record[s] = HOLDER; held++
    od;
    for (s : 0 .. NR - 1) { run restoration(s) };
    if :: PROP == 1 -> run competitor() :: else -> run release() fi;
    s = 0; set = 0; held = 0
  };
  do
  :: atomic { pick(set, s); if :: record[s] != COMPETITOR -> record[s] = FREE :: else fi; s = 0; set = 0 }
  od
}

#endif
