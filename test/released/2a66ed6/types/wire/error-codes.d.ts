export interface ErrorRow {
    readonly code: number;
    readonly retryable: boolean;
    readonly message: string;
}
export declare const ERRORS: {
    readonly ok: {
        readonly code: 0;
        readonly retryable: false;
        readonly message: "no error";
    };
    readonly system_error: {
        readonly code: -1;
        readonly retryable: false;
        readonly message: "internal server error";
    };
    readonly runtime_inconsistency: {
        readonly code: -2;
        readonly retryable: false;
        readonly message: "not attempted because an earlier operation of the multi failed";
    };
    readonly data_inconsistency: {
        readonly code: -3;
        readonly retryable: false;
        readonly message: "the server detected inconsistent data";
    };
    readonly connection_loss: {
        readonly code: -4;
        readonly retryable: true;
        readonly message: "the connection to the server was lost";
    };
    readonly marshalling_error: {
        readonly code: -5;
        readonly retryable: false;
        readonly message: "the request could not be decoded";
    };
    readonly unimplemented: {
        readonly code: -6;
        readonly retryable: false;
        readonly message: "the server does not support this operation";
    };
    readonly operation_timeout: {
        readonly code: -7;
        readonly retryable: true;
        readonly message: "the operation timed out";
    };
    readonly bad_arguments: {
        readonly code: -8;
        readonly retryable: false;
        readonly message: "invalid argument";
    };
    readonly unknown_session: {
        readonly code: -12;
        readonly retryable: false;
        readonly message: "unknown session";
    };
    readonly new_config_no_quorum: {
        readonly code: -13;
        readonly retryable: true;
        readonly message: "the new configuration has no up-to-date quorum";
    };
    readonly reconfig_in_progress: {
        readonly code: -14;
        readonly retryable: true;
        readonly message: "another reconfiguration is in progress";
    };
    readonly api_error: {
        readonly code: -100;
        readonly retryable: false;
        readonly message: "invalid request";
    };
    readonly no_node: {
        readonly code: -101;
        readonly retryable: false;
        readonly message: "the znode does not exist";
    };
    readonly no_auth: {
        readonly code: -102;
        readonly retryable: false;
        readonly message: "permission denied by the ACL";
    };
    readonly bad_version: {
        readonly code: -103;
        readonly retryable: false;
        readonly message: "the znode does not have the expected version";
    };
    readonly no_children_for_ephemerals: {
        readonly code: -108;
        readonly retryable: false;
        readonly message: "an ephemeral znode cannot have children";
    };
    readonly node_exists: {
        readonly code: -110;
        readonly retryable: false;
        readonly message: "the znode already exists";
    };
    readonly not_empty: {
        readonly code: -111;
        readonly retryable: false;
        readonly message: "the znode has children";
    };
    readonly session_expired: {
        readonly code: -112;
        readonly retryable: false;
        readonly message: "the session has expired";
    };
    readonly invalid_callback: {
        readonly code: -113;
        readonly retryable: false;
        readonly message: "invalid callback";
    };
    readonly invalid_acl: {
        readonly code: -114;
        readonly retryable: false;
        readonly message: "invalid ACL";
    };
    readonly auth_failed: {
        readonly code: -115;
        readonly retryable: false;
        readonly message: "authentication failed";
    };
    readonly session_moved: {
        readonly code: -118;
        readonly retryable: true;
        readonly message: "the session has moved to another connection";
    };
    readonly not_read_only: {
        readonly code: -119;
        readonly retryable: true;
        readonly message: "the server is read-only";
    };
    readonly ephemeral_on_local_session: {
        readonly code: -120;
        readonly retryable: false;
        readonly message: "a local session cannot own ephemeral znodes";
    };
    readonly no_watcher: {
        readonly code: -121;
        readonly retryable: false;
        readonly message: "the watch does not exist";
    };
    readonly request_timeout: {
        readonly code: -122;
        readonly retryable: true;
        readonly message: "the request timed out";
    };
    readonly reconfig_disabled: {
        readonly code: -123;
        readonly retryable: false;
        readonly message: "reconfiguration is disabled";
    };
    readonly session_closed_require_sasl_auth: {
        readonly code: -124;
        readonly retryable: false;
        readonly message: "the server requires SASL authentication";
    };
    readonly quota_exceeded: {
        readonly code: -125;
        readonly retryable: false;
        readonly message: "the coordinator is full, or the subtree's quota is exceeded";
    };
    readonly throttled_op: {
        readonly code: -127;
        readonly retryable: true;
        readonly message: "the server throttled the request";
    };
};
export type ErrorName = keyof typeof ERRORS;
export declare function errorName(code: number): ErrorName;
