import type { ChildAnswer, ChildRequest } from '../../sdk/in-handler.ts';
export type ChildHandlers = Readonly<Record<string, (payload: never) => unknown>>;
export declare class ChildAnswers {
    #private;
    constructor(handlers: ChildHandlers);
    answer(request: ChildRequest): Promise<ChildAnswer>;
}
