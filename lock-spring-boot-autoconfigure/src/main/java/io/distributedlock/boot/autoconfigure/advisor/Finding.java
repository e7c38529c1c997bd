package io.distributedlock.boot.autoconfigure.advisor;

import io.distributedlock.LockKey;
import org.jspecify.annotations.Nullable;

/**
 * Something that should be changed. Its texts hold no key, which may have to be hidden.
 *
 * @param rule what kind it is
 * @param subject the lock name, store or data source that it is about
 * @param key the key, if it is about one
 * @param seen the figures that show it
 * @param remedy what to type
 */
public record Finding(Rule rule, String subject, @Nullable LockKey key, String seen, String remedy) {

}
