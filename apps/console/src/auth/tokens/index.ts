/** API keys (called tokens in commands and routes). */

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
