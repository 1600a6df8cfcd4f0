/** Coordinator health, from four-letter words. Every command loads this, so it imports no client and no schema. */

export {
  type EnsembleView,
  ensembleView,
  hasStoppedOverData,
  listActiveMembers,
  type MemberStatus,
} from './ensemble-view.ts';
export { type HeldCertificate, listCertificateProblems } from './expiring-certificates.ts';
export { type MemberView, memberView } from './member-view.ts';
export { parseAddresses, queryEnsemble, queryMember, sendWord } from './query-member.ts';
