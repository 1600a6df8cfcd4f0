import { CodedError } from '../base/index.ts';
export interface CalendarFacts {
    readonly code: "cron_invalid" | "time_zone_unknown" | "every_invalid" | "moment_invalid";
    readonly text: string;
    readonly reason: string;
}
export declare class CalendarError extends CodedError<CalendarFacts> {
    constructor(facts: CalendarFacts, options?: ErrorOptions);
}
