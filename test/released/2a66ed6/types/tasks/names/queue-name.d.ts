export declare const QUEUE_NAME: RegExp;
export declare const QUEUE_NAME_RULE = "letters, digits, \".\", \"_\" and \"-\", at most 128";
export declare function isQueueName(name: unknown): name is string;
export declare const NOTICE_QUEUE = "reeve-notify";
