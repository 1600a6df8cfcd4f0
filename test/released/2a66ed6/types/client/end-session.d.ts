import type { ClientOptions, SessionKey } from './client-options.ts';
export declare function endSession(options: ClientOptions, session: SessionKey): Promise<void>;
