/** A short timeout for sessions that a test waits to expire. */
export const SESSION_MS = 2_000;

/** The longest timeout that a server with 500 ms ticks grants, for sessions that must survive a loaded machine. */
export const LASTING_MS = 10_000;
