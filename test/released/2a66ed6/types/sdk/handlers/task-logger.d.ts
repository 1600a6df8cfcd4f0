export interface LogMethod {
    (fields: object, message?: string, ...values: readonly unknown[]): void;
    (message: string, ...values: readonly unknown[]): void;
}
export interface TaskLogger {
    readonly trace: LogMethod;
    readonly debug: LogMethod;
    readonly info: LogMethod;
    readonly warn: LogMethod;
    readonly error: LogMethod;
    readonly fatal: LogMethod;
    readonly child: (bindings: object) => TaskLogger;
}
