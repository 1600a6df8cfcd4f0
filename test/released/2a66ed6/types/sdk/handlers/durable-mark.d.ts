export declare const DURABLE_MARK: unique symbol;
export declare function isDurable(handler: object): boolean;
export declare function revealMembers<Handler extends object>(handler: Handler): Handler;
