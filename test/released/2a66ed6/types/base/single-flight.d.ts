export declare class SingleFlight {
    #private;
    constructor(operation: () => Promise<void>);
    get isRunning(): boolean;
    run(): Promise<void>;
}
