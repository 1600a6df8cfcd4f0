export declare function eachLimited<T>(elements: Iterable<T>, inFlightMax: number, work: (element: T) => Promise<void>): Promise<void>;
