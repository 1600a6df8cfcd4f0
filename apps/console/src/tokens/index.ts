/** API keys (called tokens in commands and routes) and the audit log. */

export type { Right } from '../api/rights.ts';
export { type AuditEntry, AuditStore } from '../audit/audit-store.ts';
export {
  isTokenName,
  newKey,
  TOKEN_NAME_RULE,
  type Token,
  TokenError,
  type TokenGrant,
  TokenStore,
} from './token-store.ts';
