# The code and the tests of each part, for .ci/steps/mutations.sh. Java code is a class, or Class.method with a regular
# expression for the method. A survivor runs every test that covers it, so list only fast and deterministic tests.

readonly PARTS=(engine handoff queues engine-faults spring jobs jobs-faults redlock recovery rows transactions sql zookeeper zookeeper-faults etcd etcd-faults
  lua lua-queues lua-shares lua-redlock lua-recovery lua-eviction redis-faults)
readonly JDBC=lock-stores/lock-store-jdbc MARIADB=verification/lock-store-jdbc-mariadb
readonly ZOOKEEPER=lock-stores/lock-store-zookeeper ETCD=lock-stores/lock-store-etcd
# A method that returns null instead of a future fails every test that reaches it, and reveals nothing.
readonly WITHOUT_NULLS=NEGATE_CONDITIONALS,CONDITIONALS_BOUNDARY,MATH,INCREMENTS,VOID_METHOD_CALLS,TRUE_RETURNS,FALSE_RETURNS,PRIMITIVE_RETURNS,EMPTY_RETURNS

part_engine() {
  local code=(Watchdog Grant HandoffRules LeaseConfirmation PeriodStorage)
  local tests=({RenewalRules,DeadlineRace,TimeSlice,DeadlineRules,GrantRules,HoldRules,OvertakingRules,LeaseConfirmation,PeriodStorage,PermitHandoff}Tests)
  timeout=2500 excluded=gate,all mutate_java lock-core lock-test
}

part_handoff() {
  local code=(CommandResult GateRelease LeaseExtension LeaseRelease.finish 'Downgrade.(send|answered|failed|end)'
    'Gate.(enterHeld|overtake|close|end|cool|acquired|granted|becameGrant|released|cooled|extended|rearmed|revoked|lost|lose)'
    'Gate.(handOn|begin|rearm|sendRearm|extendIfNeeded|release|endAttempt|expireIfDue|canShareAfter|downgrade|grantOf|goOnReading)'
    'KeyGate.(settle|forget|loseHold|unwatch|mayReenter|admits|limitAfterPause|isStillUnavailable|retryDelay)'
    'Hold.(isHeld|isGrantAlive|isLost|lost|isOverdue|isOverMaxHold|renewalTtl|raiseFloor|close|openLeases|conflict|encloses)'
    'LeaseHandle.(state|stateOfHold|isHeld|remaining|assertHeld|fencingToken|extend|wantsLonger|release|closeIfOpen)')
  local tests=({Deadline,Grant,Hold,Overtaking,Renewal,Keep,LateAnswer,NestedOwner,Downgrade,Reader,Waiter,Degrade,GivingBack,Pause}RulesTests
    {DeadlineRace,TimeSlice,DifferentTtls,LeftoverRecord,LostHold,LostRecord,ConcurrentClose,TtlCommand,UnrecordedPeriod,PeriodStorage}Tests
    {LocalHandoff,LeaseEnd,WaitedFor,KeptKeys,OverloadedLockFirst,Shedding,ReportedLoss}Tests)
  timeout=2500 excluded=gate,all mutate_java lock-core lock-test
}

part_queues() {
  local code=(SharedGrant Seat.suits LineGate.sendExtension 'PermitTurns.(arrived|returned|released|isDue)'
    'CallerGate.(nestInHold|close|end|passPermit|answered|answeredTooLate|granted|begin|nestWaiting|passed|revoked|lost|stopHolding|lose)'
    'ReaderGate.(expireIfDue|nestInHold|holdToReenter|join|close|leave|closeToNewcomers|openToNewcomers|drop|adopt|release)'
    'ReaderGate.(sendExtend|extended|admit|answered|granted|revoked|lost|tend|loseReader|lose)')
  local tests=({Fair,Permit,Reader,Downgrade,LateAnswer}RulesTests {SlowReply,LostHold,LostRecord,LeftoverRecord,DifferentTtls,LeaseEnd}Tests
    {NestedOwner,SharedOwner,Overload}RulesTests {ReaderLoss,ReportedLoss,TtlCommand,ExpiredRecord,ReaderRenewal,PermitHandoff}Tests)
  local kept_calls='deliver|dieIfIdle|contendIfSomebodyWaits|ask.*|refused|failed|sit|due|moveLimitTowards'
  timeout=2500 excluded=gate,all mutate_java lock-core lock-test
}

part_engine-faults() { seed_faults lock-core lock-test; }

part_spring() {
  local code=(CallScope TransactionalCallScope ThreadTransaction FollowUpTransaction ClosedLeases TransactionManagerAdvice
    ConnectionSupplier
    'ThreadTransactions.(begun|keptByCommit|ended|find|current|dropAbandoned|open|finished)' ReactiveTransactionGuard OwnTransactions
    'ReactiveWork.(requireHeld|leases)' Confirmations DistributedLockAdvisor.getOrder DefaultDistributedLockAdvisor.transactionRule
    'LockTransactionGuard.(afterBegin|.*Commit|.*Rollback|advice|require.*|isOfThread|storePeriodsEarly)'
    'SpringTransactionRule.(enter|acquiring|check|checkReactive|rejectSnapshot|rejectRepetition|rejectIfConfigured)')
  local tests=({CommitOrder,CommitConfirmation,KeptBeforeCommit,CallbackCommit,ClosedLease,NewTransactionInCallback,CallerTransaction,AdvisedManager,ReactiveCommit,CallScope,TransactionEnd,KeepWithinTransaction,ImpatientAdviceAroundTransaction}Tests)
  timeout=8000 mutate_java lock-spring lock-spring
}

part_jobs() {
  local code=(Markers TriggerClaim IntervalClaim Intervals JobRetry)
  local tests=({TriggerClaim,IntervalClaim,JobRetry}Tests)
  timeout=4000 mutate_java lock-core lock-core lock-test
}

part_jobs-faults() { seed_faults lock-core lock-test; }

part_redlock() {
  local code=(RedlockTally RedlockRound RedlockExtend 'RedlockNodes.(quorum|preventQuorum)' 'RedlockContext.(isOver|takeBackEverywhere)'
    'RedlockAttempts.(current|replace|ended|isKept)'
    'RedlockVotes.(isAgreed|isPrevented|release|abandon|renew|answers|tooLate|restoreMissing)' 'RedlockRestore.(verify|agreed)'
    'RedlockAcquire.(round|ask|firstToWrite|agreed|impossible|unconfirmed|giveUp|takeBack|late|end)')
  local tests=(Redlock{Voting,Round}Tests)
  timeout=6000 mutate_java lock-stores/lock-store-redis lock-stores/lock-store-redis
}

part_recovery() {
  local code=(Primary Primaries ScriptArguments Eviction OnlineReplicas Replication ServerReport 'PrimaryTracker.(isConfirmed|confirmedUntil|replicas|countConfirmations)'
    ServerCheck GrantsAwaitingReplicas RecordKeeper RecordSampler RecordCursor KeeperSignals HeldRecord HeldRecords RecordsWithoutHolder RepeatedDeletions EndingRecord
    CommitConfirmations ServedSlots {Check,Confirm,Recover,Slots}Operation 'StoreOperation.(hold|prolong|confirm|missing|lost)' RecoveryOperations StoreContext.keepWithoutHolder
    Call.usefulUntil Operation.withinHalf ScriptUploads OutageCallbacks.resultOf ReplicaBatch)
  local tests=({Primary,Primaries,ServedSlots,OnlineReplicas,Replication,PrimaryTracker,ServerCheck,GrantsAwaitingReplicas}Tests
    {RecordKeeper,RecordSampler,HeldRecords,RecordsWithoutHolder,RepeatedDeletions,RecordLifecycle,CommitConfirmations,ScriptUploads,OutageCallbacks,ReplicaBatch}Tests)
  timeout=4000 mutate_java lock-stores/lock-store-redis lock-stores/lock-store-redis
}

part_rows() {
  local code=('LockRow.(?!wereClaimsRead).*' {Exclusive,Shared,StrictOrder}Commands ForcedRelease 'Shares.(held|expire|hasRoom|last)')
  local tests=({RowDecision,LongQueue}Tests)
  timeout=2500 mutate_java $JDBC $JDBC
}

part_transactions() {
  local code=('LockTransaction.(run|prefersSnapshot|read|decideOnSnapshot|decide|finish|commitInOneCall)' 'SnapshotDecisions.(run|read|decide|write)' Decision
    LockRow.wereClaimsRead 'LockTables.(requireOneEach|insertAndCount)' 'MySqlLockStatements.(acquire|update)')
  local tests=({LockTables,LockTransaction,WriteCondition,SnapshotReply,ConditionalWrite,BatchedWrite,FastPath,RowCounts}Tests)
  timeout=15000 mutate_java $JDBC $JDBC $MARIADB
}

part_sql() {
  local tests=()
  mutate_sql $JDBC $MARIADB
}

part_zookeeper() {
  local code=('AcquireTask.(again|decide|granted)' 'ShareTask.(grant|nobodyHolds)' Renewals.answer HolderNodes EndedSessions
    'Grant.(in|isRenewedByWriting|isAlive|isGoneWithSession|isNotOver|arm)' 'WaitRecord.(serve|hasRoom|heldShare)'
    'Session.(isTooShortFor|keeps|ended)')
  local tests=(ZooKeeperExclusionTests)
  local kept_calls='seen|written|removePlace|ended|gone|set|move'
  timeout=8000 mutators=$WITHOUT_NULLS mutate_java $ZOOKEEPER $ZOOKEEPER
}

part_zookeeper-faults() { seed_faults $ZOOKEEPER; }

part_etcd() {
  local code=(AcquireOperation.follow RenewBatch.renewed ShareRenewBatch.renewed 'ShareScripts.(acquire|ours)'
    'Draft.(isFree|heldShare|hasRoom|serve)' 'DraftWriter.(anchors|compareRecord)' 'ShareRecord.(held|token|hasRoom)'
    'LockRecord.(longer|written|isHeldBy|isReservedFor|firstToken|lastFirstToken)')
  local tests=(EtcdExclusionTests)
  local kept_calls='take|adopt|enqueue|refuse|meetShares|move|asking|finish'
  timeout=8000 mutators=$WITHOUT_NULLS mutate_java $ETCD $ETCD
}

part_etcd-faults() { seed_faults $ETCD; }

part_lua() {
  local code=({part-lease-start,part-lease-plain,lease,part-renew-plain,renew,extend,exchange,part-tokens,part-record}.lua)
  local tests=(ExclusiveScriptTests)
  mutate_lua
}

part_lua-queues() {
  local code=({fair,fair-release,abandon}.lua 'part-next.lua:place_of|lives|next_waiter|reserve|pass_on')
  local tests=(QueueScriptTests)
  mutate_lua
}

part_lua-shares() {
  local code=({part-share,share,share-renew,share-extend,share-release,downgrade}.lua force-release.lua:end_shares
    'part-next.lua:begin_sharing|drop_expired_shares|serve_sharers')
  local tests=(ShareScriptTests)
  mutate_lua
}

part_redis-faults() { seed_faults lock-stores/lock-store-redis; }

part_lua-redlock() {
  local code=({raise,verify,restore}.lua)
  local tests=(RedlockScriptTests)
  mutate_lua
}

part_lua-recovery() {
  local code=({part-server,part-guard,part-held,check,recover}.lua)
  local tests=(RecoveryScriptTests)
  mutate_lua
}

part_lua-eviction() {
  local code=(copies.lua 'part-next.lua:keep_record')
  local tests=({Eviction,Recovery}ScriptTests)
  mutate_lua
}
