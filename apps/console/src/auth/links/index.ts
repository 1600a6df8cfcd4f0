/** Single-use sign-in links. */

export { type ConsoleAddress, LinkStore } from './link-store.ts';
export { LINK_MS, type LinkKey, type LinkKind, linkTo, newLinkKey } from './links.ts';
