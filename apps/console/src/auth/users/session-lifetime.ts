const HOUR_MS = 3_600_000;

/** The default lifetime of a user's session. */
export const SESSION_MS = 8 * HOUR_MS;
export const SESSION_MS_MAX = 7 * 24 * HOUR_MS;
/** The lifetime of a session that began with a link or an API key. */
export const KEY_SESSION_MS = 30 * 24 * HOUR_MS;
