/** API keys (called tokens in commands and routes) and the audit log. */

export { type AuditEntry, AuditStore } from '../../audit/audit-store.ts';
export type { Right } from '../rights.ts';
export {
  isTokenName,
  newKey,
  TOKEN_NAME_RULE,
  type Token,
  TokenError,
  type TokenGrant,
  TokenStore,
} from './token-store.ts';
