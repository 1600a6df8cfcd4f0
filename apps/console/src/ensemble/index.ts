/** Coordinator health, from four-letter words. */
export { askMember, placesOf } from './ask-member.ts';
export { type EnsembleView, ensembleView, type StandingView } from './ensemble-view.ts';
export { type MemberView, memberView } from './member-view.ts';
