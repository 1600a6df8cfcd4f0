/** API keys (called tokens in commands and routes). */

export type { Right } from '../rights.ts';
export { findKeyFault } from './key-rules.ts';
export { newKey, type Token, TokenError, type TokenGrant, TokenStore, toSummary } from './token-store.ts';
