import { formatValue, outlineValue, type ValueBranch } from '@reeve/tasks/value-text';
import { useState } from 'preact/hooks';
import { Button } from '../controls.tsx';
import { countText, numberText } from './format.ts';
import { escapeControls } from './terminal-text.ts';
import { CopyButton } from './text.tsx';

/** Objects and arrays start expanded down to this depth, unless they are long. */
const OPEN_DEPTH = 2;
const OPEN_ENTRIES_MAX = 20;
const ENTRIES_PER_PAGE = 100;
const STRING_MAX = 300;

/** Shows an untrusted stored form as a collapsible tree of text, with a copy button. */
export function JsonView({ name, value }: { readonly name: string; readonly value: unknown }) {
  return (
    <div class="json-view">
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard. */}
      <div class="json" tabIndex={0}>
        <Value label="" value={value ?? null} depth={0} />
      </div>
      <CopyButton text={JSON.stringify(value, null, 2)} what={name} />
    </div>
  );
}

interface ValueProps {
  /** The key with its separator. Empty for the root and for the items of a list. */
  readonly label: string;
  readonly value: unknown;
  readonly depth: number;
}

function Value({ label, value, depth }: ValueProps) {
  const outline = outlineValue(value);
  if (typeof outline !== 'string' && outline.members.length > 0)
    return <Branch label={label} branch={outline} depth={depth} />;
  return (
    <div>
      <Name label={label} />
      <Leaf value={value} />
    </div>
  );
}

function Name({ label }: Pick<ValueProps, 'label'>) {
  return label === '' ? null : <span class="json-name">{escapeControls(label)} </span>;
}

function Leaf({ value }: Pick<ValueProps, 'value'>) {
  const [isWhole, setWhole] = useState(false);
  const text = escapeControls(formatValue(value));
  const isCut = !isWhole && text.length > STRING_MAX;
  return (
    <>
      <span class={typeof value === 'string' ? 'json-string' : 'json-literal'}>
        {isCut ? `${text.slice(0, STRING_MAX)}…` : text}
      </span>
      {isCut && (
        <Button class="quiet" onClick={() => setWhole(true)}>
          Show all {numberText((typeof value === 'string' ? value : text).length)} characters
        </Button>
      )}
    </>
  );
}

/** Renders its entries only while it is expanded, so a large value costs little. */
function Branch({ label, branch, depth }: Omit<ValueProps, 'value'> & { readonly branch: ValueBranch }) {
  const { open: start, close: end, members: entries } = branch;
  const [isOpen, setOpen] = useState(depth === 0 || (depth <= OPEN_DEPTH && entries.length <= OPEN_ENTRIES_MAX));
  const [shown, setShown] = useState(ENTRIES_PER_PAGE);
  return (
    <details open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        <Name label={label} />
        {start}
        {!isOpen && '…'}
        {!isOpen && end} <span class="count">{countText(entries.length, end === ']' ? 'item' : 'key')}</span>
      </summary>
      {isOpen && (
        <div class="json-entries">
          {entries.slice(0, shown).map((entry, at) => (
            <Value key={entry.label || at} label={entry.label} value={entry.value} depth={depth + 1} />
          ))}
          {entries.length > shown && (
            <Button class="quiet" onClick={() => setShown(shown + ENTRIES_PER_PAGE)}>
              Show more ({numberText(entries.length - shown)} remaining)
            </Button>
          )}
        </div>
      )}
      {isOpen && end}
    </details>
  );
}
