/**
 * The engine between callers and stores. Only
 * {@link io.distributedlock.engine.LockEngine} and its builder are for use from outside.
 * Its parts have packages of their own, each of which knows only those below it.
 *
 * <h2>Glossary</h2>
 * <ul>
 * <li><em>attempt</em>: a random id under which the store is asked. It names the grant
 * that comes of it.</li>
 * <li><em>grant</em>: what the store gave to this JVM, with a deadline and a block of
 * fencing tokens.</li>
 * <li><em>hold</em>: one owner's use of a grant, with one token; <em>lease</em>: what a
 * caller gets and closes. Re-entry adds leases to a hold.</li>
 * <li><em>gate</em>: where the callers of this JVM meet that want one key in one way.
 * They wait there in a <em>line</em>; JVMs, and some single callers, wait in the
 * <em>queue</em> of the store.</li>
 * <li><em>reservation</em>: keeps a released lock for the first in the queue.</li>
 * <li><em>turn</em>: the time in which this JVM hands a lock on among its own
 * callers.</li>
 * <li><em>share</em>: a grant that others may have at the same time, as readers or with a
 * permit.</li>
 * <li><em>strict order</em>: callers of all JVMs get the lock in the order in which they
 * came, as {@code fair} asks for.</li>
 * <li><em>ttl command</em>: one that sets how long the store keeps a grant: a renewal, an
 * extension, a downgrade, or a <em>re-arming</em>, which gives a grant the ttl of the
 * next caller before it starts.</li>
 * <li><em>effects</em>: what has to follow a transition of a gate when its mutex is free
 * again.</li>
 * </ul>
 */
@NullMarked
package io.distributedlock.engine;

import org.jspecify.annotations.NullMarked;
