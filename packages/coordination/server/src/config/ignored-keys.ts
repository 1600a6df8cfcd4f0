import { anything, integer, type KeySpec, oneOf, text, trueOrFalse } from './key-spec.ts';

const INT_MIN = -0x80000000;
const INT_MAX = 0x7fffffff;
const number = integer('', INT_MIN, INT_MAX);
const count = integer('', 0, INT_MAX);
const positive = integer('', 1, INT_MAX);
const ticks = integer('ticks', 1, INT_MAX);
const ms = integer('milliseconds', -1, INT_MAX);
const className = text('must be a Java class name');
const unchecked = anything('any value is accepted');

/** Valid zoo.cfg keys that have no effect in Reeve. Their values are still validated. */
export const ignoredKeys: Readonly<Record<string, KeySpec<unknown>>> = {
  // Tuning of ZooKeeper's quorum protocol.
  connectToLearnerMasterLimit: ticks,
  syncEnabled: trueOrFalse,
  'observer.syncEnabled': trueOrFalse,
  observerMasterPort: integer('', 0, 65_535),
  'observer.reconnectDelayMs': ms,
  'observer.election.DelayMs': ms,
  quorumCnxnTimeoutMs: ms,
  'quorum.cnxn.threads.size': positive,
  'fastleader.minNotificationInterval': ms,
  'fastleader.maxNotificationInterval': ms,
  maxTimeToWaitForEpoch: ms,
  'leader.maxTimeToWaitForEpoch': ms,
  maxConcurrentSnapSyncs: count,
  'leader.maxConcurrentSnapSyncs': count,
  maxConcurrentDiffSyncs: count,
  'leader.maxConcurrentDiffSyncs': count,
  tcpKeepAlive: trueOrFalse,
  electionPortBindRetry: count,
  'learner.closeSocketAsync': trueOrFalse,
  'leader.closeSocketAsync': trueOrFalse,
  'learner.asyncSending': trueOrFalse,
  forward_learner_requests_to_commit_processor_disabled: trueOrFalse,
  'follower.skipLearnerRequestToNextProcessor': trueOrFalse,
  'multiAddress.enabled': trueOrFalse,
  'multiAddress.reachabilityCheckTimeoutMs': ms,
  'multiAddress.reachabilityCheckEnabled': trueOrFalse,
  oraclePath: text('must be a path'),
  commitLogCount: count,
  enableEagerACLCheck: trueOrFalse,
  'messageTracker.BufferSize': positive,
  'messageTracker.Enabled': trueOrFalse,
  // A standalone ZooKeeper server ignores these too.
  localSessionsEnabled: trueOrFalse,
  localSessionsUpgradingEnabled: trueOrFalse,

  // ZooKeeper's threads, queues and caches.
  'nio.numSelectorThreads': positive,
  'nio.numWorkerThreads': count,
  'nio.directBufferBytes': count,
  'nio.shutdownTimeout': ms,
  'nio.sessionlessCnxnTimeout': ms,
  'commitProcessor.numWorkerThreads': count,
  'commitProcessor.maxReadBatchSize': number,
  'commitProcessor.maxCommitBatchSize': positive,
  'commitProcessor.shutdownTimeout': ms,
  serverCnxnFactory: className,
  watchManagerName: className,
  watcherCleanThreadsNum: positive,
  watcherCleanThreshold: positive,
  watcherCleanIntervalInSeconds: positive,
  maxInProcessingDeadWatchers: number,
  bitHashCacheSize: positive,
  maxResponseCacheSize: number,
  maxGetChildrenResponseCacheSize: number,
  advancedFlowControlEnabled: trueOrFalse,
  'netty.advancedFlowControl.enabled': trueOrFalse,
  'jvm.pause.info-threshold.ms': ms,
  'jvm.pause.warn-threshold.ms': ms,
  'jvm.pause.sleep.time.ms': ms,
  'jvm.pause.monitor': trueOrFalse,
  // TCP keep-alive is always on.
  clientTcpKeepAlive: trueOrFalse,

  // Log batching. Reeve syncs as soon as possible, with all entries that have arrived.
  flushDelay: ms,
  maxWriteQueuePollTime: ms,
  maxBatchSize: count,
  preAllocEnabled: trueOrFalse,
  snapSizeLimitInKb: number,
  'digest.enabled': trueOrFalse,
  'snapshot.compression.method': oneOf(['', 'gz', 'snappy'], 'must be gz, snappy or empty'),
  'snapshot.trust.empty': trueOrFalse,
  emulate353TTLNodes: trueOrFalse,
  'jute.maxbuffer.extrasize': count,
  'znode.container.maxPerMinute': positive,

  // Request throttling. Reeve's queues are always bounded, and are dropped with their connection.
  requestThrottleStallTime: ms,
  request_throttle_stall_time: ms,
  requestThrottleDropStale: trueOrFalse,
  request_throttle_drop_stale: trueOrFalse,
  requestStaleLatencyCheck: trueOrFalse,
  request_stale_latency_check: trueOrFalse,
  requestStaleConnectionCheck: trueOrFalse,
  request_stale_connection_check: trueOrFalse,
  'request_throttler.shutdownTimeout': ms,
  largeRequestMaxBytes: positive,
  largeRequestThreshold: number,

  // Keys from ZooKeeper's guide that have no effect on their own in ZooKeeper's zoo.cfg either.
  authProvider: className,
  ensembleAuthName: text('must be a comma-separated list of names'),
  'outstandingHandshake.limit': number,
  'fips-mode': trueOrFalse,
  'kerberos.canonicalizeHostNames': trueOrFalse,

  // The admin server, metrics and auditing.
  'admin.httpVersion': unchecked,
  'admin.needClientAuth': unchecked,
  'metricsProvider.numWorkerThreads': unchecked,
  'metricsProvider.maxQueueSize': unchecked,
  'metricsProvider.workerShutdownTimeoutMs': unchecked,
  'audit.impl.class': unchecked,

  // Security.
  'ssl.hostnameVerification': unchecked,
  'ssl.clientHostnameVerification': unchecked,
  'ssl.allowReverseDnsLookup': unchecked,
  'netty.server.earlyDropSecureConnectionHandshakes': unchecked,
  requireClientAuthScheme: unchecked,
  jaasLoginRenew: unchecked,
  'kerberos.removeHostFromPrincipal': unchecked,
  'kerberos.removeRealmFromPrincipal': unchecked,
};
