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
        readonly message: "the server failed inside";
    };
    readonly runtime_inconsistency: {
        readonly code: -2;
        readonly retryable: false;
        readonly message: "not tried: an earlier operation of the multi failed";
    };
    readonly data_inconsistency: {
        readonly code: -3;
        readonly retryable: false;
        readonly message: "the server found its data inconsistent";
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
        readonly message: "the server does not offer this operation";
    };
    readonly operation_timeout: {
        readonly code: -7;
        readonly retryable: true;
        readonly message: "the operation took too long";
    };
    readonly bad_arguments: {
        readonly code: -8;
        readonly retryable: false;
        readonly message: "an argument is not legal";
    };
    readonly unknown_session: {
        readonly code: -12;
        readonly retryable: false;
        readonly message: "the session is not known";
    };
    readonly new_config_no_quorum: {
        readonly code: -13;
        readonly retryable: true;
        readonly message: "no quorum of the new configuration is up to date";
    };
    readonly reconfig_in_progress: {
        readonly code: -14;
        readonly retryable: true;
        readonly message: "another reconfiguration is under way";
    };
    readonly api_error: {
        readonly code: -100;
        readonly retryable: false;
        readonly message: "the request is not legal";
    };
    readonly no_node: {
        readonly code: -101;
        readonly retryable: false;
        readonly message: "the znode does not exist";
    };
    readonly no_auth: {
        readonly code: -102;
        readonly retryable: false;
        readonly message: "the ACL does not permit it";
    };
    readonly bad_version: {
        readonly code: -103;
        readonly retryable: false;
        readonly message: "the version is not the expected one";
    };
    readonly no_children_for_ephemerals: {
        readonly code: -108;
        readonly retryable: false;
        readonly message: "an ephemeral znode cannot have children";
    };
    readonly node_exists: {
        readonly code: -110;
        readonly retryable: false;
        readonly message: "the znode exists already";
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
        readonly message: "the callback is not legal";
    };
    readonly invalid_acl: {
        readonly code: -114;
        readonly retryable: false;
        readonly message: "the ACL is not legal";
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
        readonly message: "a local session cannot own ephemerals";
    };
    readonly no_watcher: {
        readonly code: -121;
        readonly retryable: false;
        readonly message: "there is no such watch";
    };
    readonly request_timeout: {
        readonly code: -122;
        readonly retryable: true;
        readonly message: "the request was not answered in time";
    };
    readonly reconfig_disabled: {
        readonly code: -123;
        readonly retryable: false;
        readonly message: "reconfiguration is disabled";
    };
    readonly session_closed_require_sasl_auth: {
        readonly code: -124;
        readonly retryable: false;
        readonly message: "the server requires SASL";
    };
    readonly quota_exceeded: {
        readonly code: -125;
        readonly retryable: false;
        readonly message: "the quota of the subtree is used up";
    };
    readonly throttled_op: {
        readonly code: -127;
        readonly retryable: true;
        readonly message: "the server throttled the request";
    };
};
export type ErrorName = keyof typeof ERRORS;
export declare function errorName(code: number): ErrorName;
