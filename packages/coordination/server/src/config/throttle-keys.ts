import type { ConnectThrottleSettings } from '../connect-throttle.ts';
import type { GivenConfig } from './config.ts';
import { fraction, integer, type KeyValues, trueOrFalse } from './key-spec.ts';

const INT_MAX = 0x7fffffff;
const requests = integer('requests (0: no limit)', 0, INT_MAX);
const lateAfter = integer('milliseconds (0: no limit)', 0, INT_MAX);
const tokens = integer('tokens (0: no throttling)', 0, INT_MAX);
const fillTime = integer('milliseconds', 1, INT_MAX);
const fillCount = integer('tokens', 1, INT_MAX);
const freezeTime = integer('milliseconds (-1: no random drops)', -1, INT_MAX);
const weight = integer('tokens', 1, INT_MAX);

/**
 * The zoo.cfg keys for request and connection throttling. Some have two names: one from ZooKeeper's guide and one from
 * its Java system property.
 */
export const throttleKeys = {
  globalOutstandingLimit: integer('requests', 1, INT_MAX),
  requestThrottleLimit: requests,
  request_throttle_max_requests: requests,
  throttledOpWaitTime: lateAfter,
  throttled_op_wait_time: lateAfter,
  connectionMaxTokens: tokens,
  connection_throttle_tokens: tokens,
  connectionTokenFillTime: fillTime,
  connection_throttle_fill_time: fillTime,
  connectionTokenFillCount: fillCount,
  connection_throttle_fill_count: fillCount,
  connectionFreezeTime: freezeTime,
  connection_throttle_freeze_time: freezeTime,
  connectionDropIncrease: fraction,
  connection_throttle_drop_increase: fraction,
  connectionDropDecrease: fraction,
  connection_throttle_drop_decrease: fraction,
  connectionDecreaseRatio: fraction,
  connection_throttle_decrease_ratio: fraction,
  connection_throttle_weight_enabled: trueOrFalse,
  connection_throttle_global_session_weight: weight,
  connection_throttle_local_session_weight: weight,
  connection_throttle_renew_session_weight: weight,
  clientPortListenBacklog: integer('connections (-1: the default)', -1, 65_535),
} as const;

type ThrottleValues = KeyValues<typeof throttleKeys>;

const DEFAULT_WEIGHTS = { new: 3, local: 1, renewal: 2 } as const;

export function throttleConfig(values: ThrottleValues): Omit<GivenConfig, 'dataDirectory'> {
  const backlog = values.clientPortListenBacklog ?? -1;
  return {
    writesMax: values.globalOutstandingLimit,
    requestsMax: notZero(values.request_throttle_max_requests ?? values.requestThrottleLimit),
    requestWaitMsMax: notZero(values.throttled_op_wait_time ?? values.throttledOpWaitTime),
    connectThrottle: connectThrottle(values),
    unacceptedConnectionsMax: backlog < 0 ? undefined : backlog,
  };
}

function connectThrottle(values: ThrottleValues): ConnectThrottleSettings | undefined {
  const tokensMax = notZero(values.connection_throttle_tokens ?? values.connectionMaxTokens);
  if (tokensMax === undefined) return undefined;
  const { newSession, renewal } = weights(values);
  return {
    // As in ZooKeeper, the configured token counts are in units of new sessions.
    tokensMax: tokensMax * newSession,
    fillTokens: (values.connection_throttle_fill_count ?? values.connectionTokenFillCount ?? 1) * newSession,
    fillMs: values.connection_throttle_fill_time ?? values.connectionTokenFillTime ?? 1,
    newSessionTokens: newSession,
    renewalTokens: renewal,
    drop: drop(values),
  };
}

function weights(values: ThrottleValues): { readonly newSession: number; readonly renewal: number } {
  if (values.connection_throttle_weight_enabled !== 'yes') return { newSession: 1, renewal: 1 };
  const local = values.connection_throttle_local_session_weight ?? DEFAULT_WEIGHTS.local;
  return {
    newSession: Math.max(local, values.connection_throttle_global_session_weight ?? DEFAULT_WEIGHTS.new),
    renewal: Math.max(local, values.connection_throttle_renew_session_weight ?? DEFAULT_WEIGHTS.renewal),
  };
}

function drop(values: ThrottleValues): ConnectThrottleSettings['drop'] {
  const intervalMs = values.connection_throttle_freeze_time ?? values.connectionFreezeTime ?? -1;
  if (intervalMs < 0) return undefined;
  return {
    intervalMs,
    increase: values.connection_throttle_drop_increase ?? values.connectionDropIncrease ?? 0.02,
    decrease: values.connection_throttle_drop_decrease ?? values.connectionDropDecrease ?? 0.002,
    relief: values.connection_throttle_decrease_ratio ?? values.connectionDecreaseRatio ?? 0,
  };
}

function notZero(value: number | undefined): number | undefined {
  return value === 0 ? undefined : value;
}
