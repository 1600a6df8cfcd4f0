export type Tags = Readonly<Record<string, string>>;
export declare const TAGS_MAX = 16;
export declare const TAG_RULE = "a name of up to 64 letters, digits, \".\", \"_\" and \"-\", and a string of 1 to 256 characters, such as customer=42";
export declare function isTag(name: string, value: unknown): value is string;
export declare function tagsWithin(parent: Tags, own?: Tags): Tags;
export declare function sortTags(tags: readonly (readonly [
    string,
    string
])[]): Tags;
