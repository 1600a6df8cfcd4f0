/** Coordinator health, from four-letter words. */

export {
  type EnsembleView,
  ensembleView,
  hasStoppedOverData,
  listActiveMembers,
  type MemberStatus,
} from './ensemble-view.ts';
export { type MemberView, memberView } from './member-view.ts';
export { parseAddresses, queryEnsemble, queryMember } from './query-member.ts';
