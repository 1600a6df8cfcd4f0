import { VERSION } from '../version.ts';
import type { CoordinatorFacts } from './coordinator-facts.ts';
import type { Distribution } from './distribution.ts';
import { ensembleMetrics, integrityMetrics } from './ensemble-metrics.ts';
import { counter, gauge, type MonitorValue, text } from './monitor-value.ts';
import { descriptors } from './process-facts.ts';

/** The quantiles that ZooKeeper reports. */
const QUANTILES = [0.5, 0.95, 0.99, 0.999] as const;

/** Collects all metrics, for `mntr`, the `monitor` admin command and Prometheus. */
export async function monitorValues(facts: CoordinatorFacts): Promise<readonly MonitorValue[]> {
  return [
    ...state(facts),
    ...ensembleMetrics(facts.status.zab, facts.config.ensemble?.id),
    ...integrityMetrics(facts),
    ...capacity(facts),
    ...clients(facts),
    ...(await resources()),
    ...counters(facts),
    ...summaries(facts),
  ];
}

function state({ status, backlogBytes, uptimeMs }: CoordinatorFacts): MonitorValue[] {
  return [
    text('version', VERSION, 'Server version'),
    text('server_state', status.mode, 'Server mode: standalone, leader, follower, observer or read-only'),
    gauge('uptime', uptimeMs, 'Uptime in milliseconds'),
    gauge('znode_count', status.znodes, 'Number of znodes'),
    gauge('ephemerals_count', status.ephemerals, 'Number of ephemeral znodes'),
    gauge('watch_count', status.watches.watches, 'Number of watches'),
    gauge('approximate_data_size', status.approximateDataBytes, 'Total size of all znode paths and data, in bytes'),
    gauge('global_sessions', status.sessions, 'Open sessions'),
    gauge('local_sessions', 0, 'Local sessions (always 0)'),
    gauge('outstanding_requests', status.outstanding, 'Writes that are not yet committed'),
    gauge('reeve_coordinator_pending_znodes', status.pendingZnodes, 'Znodes affected by outstanding writes'),
    gauge('reeve_coordinator_log_backlog_bytes', backlogBytes, 'Transaction log bytes not yet written to disk'),
    gauge(
      'reeve_coordinator_read_only',
      status.mode === 'read-only' || status.mode === 'looking' ? 1 : 0,
      '1 while the coordinator rejects writes because it has no quorum or its disk has failed',
    ),
  ];
}

function capacity({ status, pressure }: CoordinatorFacts): MonitorValue[] {
  const { memory, disk, memoryLimit, diskFreeBytes } = pressure;
  return [
    gauge('reeve_coordinator_memory_limit_bytes', memoryLimit.bytes, 'Memory limit of this coordinator'),
    gauge('reeve_coordinator_data_bytes', status.memoryBytes, 'Memory of the znodes that counts towards the capacity'),
    gauge(
      'reeve_coordinator_capacity_bytes',
      status.capacityBytes,
      'Size of the znodes at which the smallest member refuses new work',
    ),
    gauge(
      'reeve_coordinator_memory_usage_percent',
      memory.usage * 100,
      'Memory usage; a warning from 75 on, and new work is refused from 100 on',
    ),
    gauge('reeve_coordinator_disk_free_bytes', diskFreeBytes, 'Free disk space; -1 if it is unknown'),
    gauge(
      'reeve_coordinator_disk_pressure_percent',
      disk.usage * 100,
      'Shortage of disk space: 75 at twice the reserve, and 100 at the reserve, where new work is refused',
    ),
    counter('reeve_coordinator_refused_writes', status.refusals, 'Writes refused for lack of memory or disk space'),
  ];
}

function clients({ totals, connections }: CoordinatorFacts): MonitorValue[] {
  return [
    gauge('num_alive_connections', connections.length, 'Client connections'),
    gauge('avg_latency', totals.latencyMs.average, 'Average request latency since the last reset, in milliseconds'),
    gauge('min_latency', totals.latencyMs.min, 'Minimum request latency since the last reset, in milliseconds'),
    gauge('max_latency', totals.latencyMs.max, 'Maximum request latency since the last reset, in milliseconds'),
    gauge('packets_received', totals.received, 'Requests received since the last reset'),
    gauge('packets_sent', totals.sent, 'Responses and watch events sent since the last reset'),
    gauge('last_client_response_size', totals.replyBytesLast, 'Size of the last response in bytes'),
    gauge('min_client_response_size', totals.replyBytesMin, 'Size of the smallest response in bytes'),
    gauge('max_client_response_size', totals.replyBytesMax, 'Size of the largest response in bytes'),
  ];
}

async function resources(): Promise<MonitorValue[]> {
  const files = await descriptors();
  return [
    gauge('open_file_descriptor_count', files.open, 'Open file descriptors'),
    gauge('max_file_descriptor_count', files.max, 'File descriptor limit'),
  ];
}

function counters({ totals, storage }: CoordinatorFacts): MonitorValue[] {
  return [
    counter('bytes_received_count', totals.bytesReceived, 'Bytes received from clients'),
    counter('response_bytes', totals.bytesSent, 'Bytes sent to clients'),
    counter('reeve_coordinator_sent_bytes', totals.bytesSent, 'Alias of response_bytes'),
    counter('connection_request_count', totals.handshakes, 'Client handshakes'),
    counter('connection_drop_count', totals.connectionsDropped, 'Client connections closed by either side'),
    counter(
      'connection_rejected',
      totals.connectionsRejected,
      'Client connections rejected by a connection limit or the throttle',
    ),
    counter(
      'sessionless_connections_expired',
      totals.silentConnections,
      'Client connections closed for not sending a handshake',
    ),
    counter('stale_sessions_expired', totals.sessionsExpired, 'Expired sessions'),
    counter('auth_failed_count', totals.authFailures, 'Failed client authentications'),
    counter('sync_processor_request_queued', storage.batches.sum, 'Transaction log entries written'),
    counter('fsync_threshold_exceed_count', storage.slowSyncs, 'Log syncs slower than fsync.warningthresholdms'),
    counter('reeve_coordinator_snapshot_failures', storage.snapshotsFailed, 'Failed snapshots'),
  ];
}

function summaries({ totals, storage }: CoordinatorFacts): MonitorValue[] {
  return [
    summary('readlatency', totals.reads, 'Read latency in milliseconds (sampled)'),
    summary('updatelatency', totals.updates, 'Write latency in milliseconds (sampled)'),
    summary('fsynctime', storage.syncs, 'Time to write and fsync a batch of log entries, in milliseconds'),
    summary('sync_processor_batch_size', storage.batches, 'Log entries per fsync'),
    summary('snapshottime', storage.snapshots, 'Time to write a snapshot, in milliseconds'),
    summary('dbinittime', storage.loads, 'Time to load the snapshot and log at startup, in milliseconds'),
    summary('startup_txns_loaded', storage.loadedEntries, 'Log entries replayed at startup'),
  ];
}

function summary(name: string, distribution: Distribution, help: string): MonitorValue {
  const { count, sum, min, max, average } = distribution;
  const values = distribution.quantiles(QUANTILES);
  const quantiles = QUANTILES.map((share, position) => ({ share, value: values[position] ?? 0 }));
  return { kind: 'summary', name, help, count, sum, min, max, average, quantiles };
}
