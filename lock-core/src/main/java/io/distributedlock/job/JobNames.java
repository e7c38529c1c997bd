package io.distributedlock.job;

/**
 * The names under which a job is claimed, in addition to the ids of its locks. Each name
 * survives a different change between two deployments.
 *
 * @param ofClass the class, the bean and the method, which survive a new schedule and are
 * equal in all applications that contain the job
 * @param ofMethod the schedule, the bean and the method, which jobs of different classes
 * can share
 * @param ofApplication the schedule and the application, which survive a renaming
 */
public record JobNames(String ofClass, String ofMethod, String ofApplication) {
}
