# Prometheus rules for scrape intervals from 10 s to 1 min. Every window covers at least three scrapes. An alert on a
# rate waits for longer than its window, so a short outage does not fire it. Page on the severity "critical".
# In runbook_url, replace "docs/" with the address of your copy of the documentation.
groups:
  - name: distributed-lock
    rules:
      # The mean number of held keys of a lock name. One key contributes at most 1.
      - record: lock_name:lock_use:rate5m
        expr: sum by (job, lock_name) (rate(lock_hold_seconds_sum[5m]))

      # The arrival rate times the mean hold time: the number of held keys if every waiting caller were served.
      - record: lock_name:lock_demand:rate5m
        expr: |-
          sum by (job, lock_name) (rate(lock_acquire_seconds_count{outcome=~"acquired|timed_out|predicted_timeout"}[5m]))
            * lock_name:lock_use:rate5m / (sum by (job, lock_name) (rate(lock_hold_seconds_count[5m])) > 0)

      # A counter that is above zero at its first scrape shows no increase. The second condition covers that case.
      - record: lock_name:lock_lost:increase5m
        expr: |-
          sum by (job, store, lock_name, reason) (
            increase(lock_lost_total[5m]) > 0
            or lock_lost_total > 0 unless last_over_time(lock_lost_total[1d] offset 5m))

      # An outage that LockStoreOut has reported. It suppresses the alerts for its consequences.
      - record: store:lock_outage:max10m
        expr: max by (job, store) (max_over_time(lock_store_outage_seconds[10m])) > 30

      # Long holds within their leak-detection-threshold, such as a leader's.
      - record: lock_name:lock_held_as_expected:max
        expr: max by (job, lock_name) (lock_held_longest_seconds > 180 < lock_leak_threshold_seconds)

      - alert: LockStoreOut
        expr: max by (job, store) (lock_store_outage_seconds) > 30
        labels:
          severity: critical
        annotations:
          summary: "Store '{{ $labels.store }}' has been unavailable for {{ $value | humanizeDuration }}"
          runbook_url: docs/reference/operations.md#lockstoreout

      - alert: LockLeaseLost
        expr: |-
          sum by (job, store) (lock_name:lock_lost:increase5m{reason="not_owner"})
            unless on (job, store) store:lock_outage:max10m
        labels:
          severity: critical
        annotations:
          summary: "Store '{{ $labels.store }}' has lost locks that were held"
          runbook_url: docs/reference/operations.md#lockleaselost

      - alert: LockLeaseExpired
        expr: |-
          sum by (job, store) (lock_name:lock_lost:increase5m{reason="expired"})
            unless on (job, store) store:lock_outage:max10m
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Locks in store '{{ $labels.store }}' expired while their holders were running"
          runbook_url: docs/reference/operations.md#lockleaseexpired

      - alert: LockStoreErrors
        expr: |-
          sum by (job, store) (rate(lock_store_failures_total[3m])) > 0
            unless on (job, store) store:lock_outage:max10m
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Some commands to store '{{ $labels.store }}' keep failing"
          runbook_url: docs/reference/operations.md#lockstoreerrors

      - alert: LockStoreSlow
        expr: |-
          sum by (job, store) (rate(lock_store_commands_seconds_sum[3m]))
            / sum by (job, store) (rate(lock_store_commands_seconds_count[3m])) > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Commands to store '{{ $labels.store }}' take {{ $value | humanizeDuration }} on average"
          runbook_url: docs/reference/operations.md#lockstoreslow

      - alert: LockDegraded
        expr: |-
          sum by (job, store) (rate(lock_degraded_total[3m])) > 0
            and max by (job, store) (lock_store_outage_seconds) > 30
        labels:
          severity: warning
        annotations:
          summary: "Store '{{ $labels.store }}' is unavailable, and locks with on-outage: local do not exclude other instances"
          runbook_url: docs/reference/operations.md#lockdegraded

      - alert: LockHolderHangs
        expr: |-
          max by (job, instance, lock_name) (
            lock_held_longest_seconds > lock_leak_threshold_seconds
            or lock_held_longest_seconds > 300 unless lock_leak_threshold_seconds)
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has held lock '{{ $labels.lock_name }}' for {{ $value | humanizeDuration }}"
          description: "If the long hold is intended, as in leader election, increase the leak-detection-threshold of this lock."
          runbook_url: docs/reference/operations.md#lockholderhangs

      - alert: LockMaxHoldExceeded
        expr: sum by (job, lock_name) (lock_name:lock_lost:increase5m{reason="max_hold"})
        labels:
          severity: warning
        annotations:
          summary: "A holder lost lock '{{ $labels.lock_name }}' because it exceeded max-hold"
          runbook_url: docs/reference/operations.md#lockmaxholdexceeded

      - alert: LockOwnerGone
        expr: sum by (job, lock_name) (lock_name:lock_lost:increase5m{reason="owner_gone"})
        labels:
          severity: warning
        annotations:
          summary: "A thread ended without releasing lock '{{ $labels.lock_name }}'"
          runbook_url: docs/reference/operations.md#lockownergone

      - alert: LockForceReleased
        expr: sum by (job, lock_name) (lock_name:lock_lost:increase5m{reason="force_released"})
        labels:
          severity: info
        annotations:
          summary: "An operator force released lock '{{ $labels.lock_name }}'"
          runbook_url: docs/reference/operations.md#lockforcereleased

      - alert: LockDeadlocks
        expr: |-
          sum by (job, lock_name) (
            increase(lock_deadlocks_total[15m]) > 0
            or lock_deadlocks_total > 0 unless last_over_time(lock_deadlocks_total[1d] offset 15m))
        labels:
          severity: warning
        annotations:
          summary: "A deadlock was detected that involves lock '{{ $labels.lock_name }}'"
          runbook_url: docs/reference/operations.md#lockdeadlocks

      - alert: LockAlwaysRefused
        expr: |-
          sum by (job, lock_name) (increase(lock_acquire_seconds_count{outcome="busy"}[1h])) > 0
            unless sum by (job, lock_name) (increase(lock_acquire_seconds_count{outcome="acquired"}[1h])) > 0
            unless sum by (job, lock_name) (max_over_time(lock_held[1h])) > 0
            unless sum by (job, lock_name) (max_over_time(lock_hold_seconds_max[1h])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Every attempt to acquire lock '{{ $labels.lock_name }}' has been rejected for an hour"
          runbook_url: docs/reference/operations.md#lockalwaysrefused

      - alert: LockStarving
        expr: |-
          sum by (job, lock_name) (rate(lock_acquire_seconds_count{outcome=~"timed_out|predicted_timeout"}[3m])) > 0
            unless sum by (job, lock_name) (rate(lock_acquire_seconds_count{outcome="acquired"}[3m])) > 0
            unless lock_name:lock_held_as_expected:max
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "All callers that wait for lock '{{ $labels.lock_name }}' are timing out"
          description: "If the long hold is intended, as in leader election, increase the leak-detection-threshold of this lock."
          runbook_url: docs/reference/operations.md#lockstarving

      - alert: LockContention
        expr: |-
          sum by (job, lock_name) (rate(lock_acquire_seconds_count{outcome=~"timed_out|predicted_timeout"}[3m]))
            / sum by (job, lock_name) (rate(lock_acquire_seconds_count[3m])) > 0.05
            and sum by (job, lock_name) (rate(lock_acquire_seconds_count{outcome="acquired"}[3m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the callers of lock '{{ $labels.lock_name }}' are timing out"
          runbook_url: docs/reference/operations.md#lockcontention

      # Keep the threshold below max-waiters.
      - alert: LockWaitersPileUp
        expr: max by (job, lock_name) (lock_waiting) > 50
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} callers on one instance are waiting for lock '{{ $labels.lock_name }}'"
          runbook_url: docs/reference/operations.md#lockwaiterspileup
