import type { CreatedToken } from '@reeve/console/answers';
import { RIGHT_MEANINGS, RIGHTS } from '@reeve/console/rights';
import { useState } from 'preact/hooks';
import { createToken } from '../../data/changes.ts';
import { may } from '../../data/session.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { Fields } from '../actions/action-form.tsx';
import { Copyable } from '../text/text.tsx';
import { Close, Dialog } from './dialog.tsx';

const DAY_MS = 24 * 3_600_000;
const EXPIRY_CHOICES = [
  ['90', '90 days'],
  ['7', '7 days'],
  ['365', '1 year'],
  ['', 'Never'],
] as const;

interface Props {
  readonly onClose: () => void;
}

/** Creates an API key and shows it once. */
export function NewToken({ onClose }: Props) {
  const [created, setCreated] = useState<CreatedToken>();
  const change = ({ text, all }: Fields) => {
    const [queues, days] = [splitCommas(text('queues')), Number(text('days'))];
    const limits = { ...(queues.length > 0 && { queues }), ...(days > 0 && { expiresInMs: days * DAY_MS }) };
    return createToken({ name: text('name'), may: all('may'), ...limits });
  };
  if (created !== undefined) {
    return (
      <Dialog title={`API key for ${created.name}`} onClose={onClose}>
        <p>Copy the key now. It cannot be shown again.</p>
        <p>
          <Copyable text={created.key} />
        </p>
        <Close />
      </Dialog>
    );
  }
  return (
    <ActionDialog title="Create API key" verb="Create" change={change} onDone={setCreated} onClose={onClose}>
      <label class="field">
        Name
        <input name="name" required autocomplete="off" placeholder="ci" />
      </label>
      <Rights />
      <label class="field">
        Allowed queues (comma-separated)
        <input name="queues" autocomplete="off" placeholder="all" />
      </label>
      <label class="choice">
        Expires after
        <select name="days">
          {EXPIRY_CHOICES.map(([days, text]) => (
            <option key={days} value={days}>
              {text}
            </option>
          ))}
        </select>
      </label>
    </ActionDialog>
  );
}

/** Checkboxes for the key's rights. Users can grant only the rights that they hold in all queues. */
function Rights() {
  return (
    <fieldset>
      <legend>Rights</legend>
      {RIGHTS.filter((right) => may(right)).map((right) => (
        <label key={right} class="choice">
          <input type="checkbox" name="may" value={right} defaultChecked={right === 'read'} />
          <span>
            <strong>{right}</strong> {RIGHT_MEANINGS[right]}
          </span>
        </label>
      ))}
    </fieldset>
  );
}

function splitCommas(text: string): readonly string[] {
  return text
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
}
