import { options } from 'preact';
import { escapeControls } from './terminal-text.ts';

/** Embeddings, overrides and isolates, which reorder the text after them. Direction marks are part of ordinary writing. */
const DIRECTION_CONTROLS = /[\u202a-\u202e\u2066-\u2069]/g;

/** Shows direction controls as escapes in all rendered text, so that no page can forget it. Links and inputs keep their values. */
export function escapeDirectionControls(): void {
  // Preact creates a node for each text, whose `props` is that text.
  options.vnode = (node: { props: unknown }) => {
    if (typeof node.props === 'string') node.props = node.props.replace(DIRECTION_CONTROLS, escapeControls);
  };
}
