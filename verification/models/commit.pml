/*
 * A transaction commits only after a recent confirmation of its lock. One tick is 250 ms.
 *
 * The holder has its lock on a primary, which is replaced at any time by one that lacks the record. The holder may never
 * reach the successor. The successor's pause starts at any time after the replacement, and a rival can acquire the lock when
 * that pause has ended. Requests and replies are delayed arbitrarily. The holder can commit for VALID ticks after it has
 * sent a request that the primary confirmed. The check and the commit are one step.
 *
 * The former primary stops, or continues as a replica with stale data. With SENTINEL, it can also continue as a primary that
 * is cut off from its replica. A majority of the Sentinels can then still name it for LAG ticks. A confirmation that no
 * replica has acknowledged is valid only as long as the latest such majority.
 *
 * Property: no transaction commits after the rival could have acquired the lock.
 *
 * Injected bugs:
 *   BUG_NOCONFIRM     a commit needs no confirmation
 *   BUG_FROMREPLY     a confirmation is valid from its reply
 *   BUG_REPLICA       a replica confirms a record
 *   BUG_NOMAJORITY    a confirmation without a replica needs no majority
 *   BUG_FULLVALIDITY  such a confirmation needs a majority, but is valid for longer than that majority
 */
#define PAUSE 6
#ifndef VALID
#define VALID 5
#endif
#define LAG 1

#define PRIMARY 0
#define STOPPED 1
#define REPLICA 2
#define CUT_OFF 3

#define IDLE 0
#define SENT 1
#define READ 2
#define ACKNOWLEDGED 3

#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define COUNT_DOWN(t) t = (t > 0 -> t - 1 : 0)

#ifdef BUG_NOCONFIRM
#define MAY_COMMIT true
#else
#define MAY_COMMIT (confirmed > 0)
#endif
#ifdef BUG_REPLICA
#define REPLIES (former != STOPPED)
#else
#define REPLIES (former == PRIMARY || former == CUT_OFF)
#endif
#ifdef BUG_FROMREPLY
#define VALIDITY VALID
#else
#define VALIDITY requested
#endif
#if !defined(SENTINEL) || defined(BUG_NOMAJORITY)
#define WITHOUT_REPLICA VALIDITY
#elif defined(BUG_FULLVALIDITY)
#define WITHOUT_REPLICA (majority > 0 -> VALIDITY : 0)
#else
#define WITHOUT_REPLICA MIN(VALIDITY, majority)
#endif

byte former = PRIMARY, request = IDLE;
bool paused;
byte pause, lag, requested, majority, confirmed;  /* remaining ticks */

init {
  do
  :: d_step { former == PRIMARY -> former = STOPPED }
  :: d_step { former == PRIMARY -> former = REPLICA }
#ifdef SENTINEL
  :: d_step { former == PRIMARY -> former = CUT_OFF; lag = LAG }
  :: d_step { former == PRIMARY || lag > 0 -> majority = VALID }
#endif
  :: d_step { former != PRIMARY && !paused -> paused = true; pause = PAUSE }
  :: d_step { request = SENT; requested = VALID }  /* also abandons an earlier request */
  :: d_step { request == SENT && REPLIES -> request = READ }
  :: d_step { request == SENT && former == PRIMARY -> request = ACKNOWLEDGED }
  :: d_step { request == READ -> confirmed = MAX(confirmed, WITHOUT_REPLICA); request = IDLE; requested = 0 }
  :: d_step { request == ACKNOWLEDGED -> confirmed = MAX(confirmed, VALIDITY); request = IDLE; requested = 0 }
  :: d_step { MAY_COMMIT -> assert(!paused || pause > 0) }
  :: d_step { COUNT_DOWN(pause); COUNT_DOWN(lag); COUNT_DOWN(requested); COUNT_DOWN(majority); COUNT_DOWN(confirmed) }
  od
}
