export declare class GroupCommit<Item, Result> {
    #private;
    constructor(write: (items: readonly Item[]) => Promise<Result>);
    add(added: readonly Item[]): Promise<Result>;
}
