export declare function withoutPasswords(text: string): string;
export declare function programName(word: string): string;
export declare function jsonProblem(error: unknown): string;
