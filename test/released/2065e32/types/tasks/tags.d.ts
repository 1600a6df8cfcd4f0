export type Tags = Readonly<Record<string, string>>;
export declare const TAGS_MAX = 16;
export declare const TAG_RULE = "a name and a value, such as customer=42: letters, digits, \".\", \"_\", \"-\", at most 64, then 1 to 256 characters";
export declare function isTag(name: string, value: unknown): value is string;
export declare function tagsWithin(parent: Tags, own?: Tags): Tags;
export declare function inOrder(tags: readonly (readonly [
    string,
    string
])[]): Tags;
