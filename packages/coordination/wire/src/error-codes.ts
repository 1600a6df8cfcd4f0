export interface ErrorRow {
  readonly code: number;
  readonly message: string;
}

/** Every error of the protocol (KeeperException.Code), by name. */
export const ERRORS = {
  ok: { code: 0, message: 'no error' },
  system_error: { code: -1, message: 'internal server error' },
  runtime_inconsistency: { code: -2, message: 'not attempted because an earlier operation of the multi failed' },
  data_inconsistency: { code: -3, message: 'the server detected inconsistent data' },
  connection_loss: { code: -4, message: 'the connection to the server was lost' },
  marshalling_error: { code: -5, message: 'the request could not be decoded' },
  unimplemented: { code: -6, message: 'the server does not support this operation' },
  operation_timeout: { code: -7, message: 'the operation timed out' },
  bad_arguments: { code: -8, message: 'invalid argument' },
  unknown_session: { code: -12, message: 'unknown session' },
  new_config_no_quorum: { code: -13, message: 'the new configuration has no up-to-date quorum' },
  reconfig_in_progress: { code: -14, message: 'another reconfiguration is in progress' },
  api_error: { code: -100, message: 'invalid request' },
  no_node: { code: -101, message: 'the znode does not exist' },
  no_auth: { code: -102, message: 'permission denied by the ACL' },
  bad_version: { code: -103, message: 'the znode does not have the expected version' },
  no_children_for_ephemerals: { code: -108, message: 'an ephemeral znode cannot have children' },
  node_exists: { code: -110, message: 'the znode already exists' },
  not_empty: { code: -111, message: 'the znode has children' },
  session_expired: { code: -112, message: 'the session has expired' },
  invalid_callback: { code: -113, message: 'invalid callback' },
  invalid_acl: { code: -114, message: 'invalid ACL' },
  auth_failed: { code: -115, message: 'authentication failed' },
  session_moved: { code: -118, message: 'the session has moved to another connection' },
  not_read_only: { code: -119, message: 'the server is read-only' },
  ephemeral_on_local_session: { code: -120, message: 'a local session cannot own ephemeral znodes' },
  no_watcher: { code: -121, message: 'the watch does not exist' },
  request_timeout: { code: -122, message: 'the request timed out' },
  reconfig_disabled: { code: -123, message: 'reconfiguration is disabled' },
  session_closed_require_sasl_auth: { code: -124, message: 'the server requires SASL authentication' },
  quota_exceeded: { code: -125, message: "the coordinator is full, or the subtree's quota is exceeded" },
  throttled_op: { code: -127, message: 'the server throttled the request' },
} as const satisfies Record<string, ErrorRow>;

export type ErrorName = keyof typeof ERRORS;

const names = new Map<number, ErrorName>(
  Object.entries(ERRORS).map(([name, row]) => [row.code, name as ErrorName] as const),
);

/** Returns the name of an error code, or `system_error` for an unknown one. */
export function errorName(code: number): ErrorName {
  return names.get(code) ?? 'system_error';
}
