/** Coordinator health, from four-letter words. */

export { type EnsembleView, ensembleView, type StandingView } from './ensemble-view.ts';
export { type MemberView, memberView } from './member-view.ts';
export { askMember, placesOf } from './query-member.ts';
