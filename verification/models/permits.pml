/*
 * The local handoff of a semaphore's permits (rule E23).
 *
 * A busy instance has CALLS callers, which arrive at any time and are served in order. Any number of them
 * have an entry in the store's queue. A lone caller of another instance enters that queue once. The store reserves a free
 * permit for the first entry, and the claim creates the token. A holder can extend or keep its permit. A permit of the busy
 * instance can expire, and the instance sees that before the store does.
 *
 * A released permit may be passed to the first local caller in two cases:
 *   - Since that caller arrived, the instance has returned more permits than it had entries then.
 *   - The store has granted an entry that was queued after that caller arrived.
 * The model allows a return at any time, which covers the end of a time slice. It omits two further cases: the latest
 * reply showed an empty queue, or the store is congested. They last until the next quick reply, and affect only property 4.
 *
 * Properties:
 *   1. No more than PERMITS callers hold a permit.
 *   2. Concurrent holders have different tokens.
 *   3. A permit that was extended or kept is not passed.
 *   4. No permit is passed to a caller that arrived after the lone caller, while the lone caller is in the queue.
 *
 * Injected bugs:
 *   BUG_LOST       an expired permit is passed (1)
 *   BUG_COPY       a permit is passed while its holder still uses it (2)
 *   BUG_CHANGED    an extended or kept permit is passed (3)
 *   BUG_ANYCALLER  a permit is passed to any caller during its time slice (4)
 *   BUG_ENTRIES    one returned permit is sufficient, although the instance's own entry can receive it (4)
 *   BUG_FROMGRANT  a grant admits the callers that arrived before the grant, instead of before the request (4)
 */
#define PERMITS 2
#ifndef CALLS
#define CALLS 4
#endif
#define LONE 255

#define FREE 0
#define RESERVED 1
#define HELD 2
#define EXPIRED 3  /* only the instance has seen the deadline pass */
#define KEPT 4
#define FOREIGN 5

#ifdef BUG_ENTRIES
#define RETURNS_NEEDED 1
#else
#define RETURNS_NEEDED (entries + 1)
#endif
#ifdef BUG_FROMGRANT
#define ADMITTED(p) arrived
#else
#define ADMITTED(p) covers[p]
#endif
#ifdef BUG_ANYCALLER
#define IS_DUE true
#else
#define IS_DUE (returned >= dueAt[served] || served < admitted)
#endif
#ifdef BUG_CHANGED
#define IS_UNCHANGED(p) true
#else
#define IS_UNCHANGED(p) !changed[p]
#endif

chan queue = [CALLS + 1] of { byte };  /* LONE, or the number of local callers that had arrived at the request */
byte state[PERMITS], token[PERMITS], covers[PERMITS], users[PERMITS];
bool changed[PERMITS];
byte dueAt[CALLS];
byte arrived, served, entries, returned, admitted, tokens, head;
byte beforeLone = LONE;  /* the number of local callers that arrived before the lone caller */
bool loneQueued;
bool stale;       /* the store has removed an expired permit */
byte unrecorded;  /* callers that have received such a permit */

inline serve(p) {
  if
  :: len(queue) == 0 -> state[p] = FREE
  :: else ->
     queue ? head;
     if
     :: head == LONE -> state[p] = FOREIGN; loneQueued = false; users[p] = 1; tokens++; token[p] = tokens
     :: else -> state[p] = RESERVED; covers[p] = head
     fi;
     head = 0
  fi
}

inline vacate(p) { users[p] = 0; token[p] = 0; changed[p] = false }

inline pass() {
  assert(!loneQueued || served < beforeLone);
  dueAt[served] = 0;
  served++
}

#define MAY_PASS (arrived - served > entries && IS_DUE)

active [PERMITS] proctype permit() {
  byte p = _pid;
end:
  do
  :: d_step { state[p] == FREE && len(queue) > 0 -> serve(p) }
  :: d_step { state[p] == RESERVED ->
       state[p] = HELD; users[p] = 1; tokens++; token[p] = tokens;
       admitted = (ADMITTED(p) > admitted -> ADMITTED(p) : admitted); covers[p] = 0;
       entries--; dueAt[served] = 0; served++ }
  :: d_step { state[p] == HELD -> changed[p] = true }
  :: d_step { state[p] == HELD && MAY_PASS && IS_UNCHANGED(p) -> assert(!changed[p]); pass() }
#ifdef BUG_COPY
  :: d_step { state[p] == HELD && MAY_PASS -> users[p]++; pass() }
#endif
  :: d_step { state[p] == HELD -> vacate(p); returned++; serve(p) }
  :: d_step { state[p] == HELD && changed[p] -> vacate(p); state[p] = KEPT }
  :: d_step { state[p] == HELD -> vacate(p); state[p] = EXPIRED }
  :: d_step { state[p] == EXPIRED -> stale = true; serve(p) }
  :: d_step { state[p] == KEPT || state[p] == FOREIGN -> vacate(p); serve(p) }
  od
}

active proctype callers() {
end:
  do
  :: d_step { arrived < CALLS -> dueAt[arrived] = returned + RETURNS_NEEDED; arrived++ }
  :: d_step { entries < arrived - served -> entries++; queue ! arrived }
  :: d_step { beforeLone == LONE -> beforeLone = arrived; loneQueued = true; queue ! LONE }
#ifdef BUG_LOST
  :: d_step { stale && MAY_PASS -> stale = false; unrecorded++; dueAt[served] = 0; served++ }
#endif
  :: d_step { assert(users[0] <= 1 && users[1] <= 1 && (token[0] == 0 || token[0] != token[1]));
              assert(users[0] + users[1] + unrecorded <= PERMITS) }
  od
}
