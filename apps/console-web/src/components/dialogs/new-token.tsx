import type { CreatedToken } from '@reeve/console/answers';
import { RIGHT_MEANINGS, RIGHTS } from '@reeve/console/rights';
import { createToken } from '../../data/changes.ts';
import { may } from '../../data/session.ts';
import { splitList } from '../../data/submit-fields.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { Fields } from '../controls.tsx';
import { Field, SelectField } from '../controls.tsx';
import { Copyable } from '../text/text.tsx';
import { InfoDialog, openDialog } from './dialog.tsx';

const DAY_MS = 24 * 3_600_000;
const EXPIRY_CHOICES = [
  ['90', '90 days'],
  ['7', '7 days'],
  ['365', '1 year'],
  ['', 'Never'],
] as const;

/** Creates an API key and shows it once. */
export function NewToken() {
  const change = ({ text, all }: Fields) => {
    const [queues, days] = [splitList(text('queues')), Number(text('days'))];
    const limits = { ...(queues.length > 0 && { queues }), ...(days > 0 && { expiresInMs: days * DAY_MS }) };
    return createToken({ name: text('name'), may: all('may'), ...limits });
  };
  return (
    <ActionDialog title="Create API key" verb="Create" change={change} onDone={showKey}>
      <Field label="Name" name="name" required placeholder="ci" />
      <Rights />
      <Field label="Allowed queues (comma-separated)" name="queues" placeholder="all" />
      <SelectField look="choice" label="Expires after" name="days" options={EXPIRY_CHOICES} />
    </ActionDialog>
  );
}

function showKey({ name, key }: CreatedToken): void {
  openDialog(
    <InfoDialog title={`API key for ${name}`}>
      <p>Copy the key now. It cannot be shown again.</p>
      <p>
        <Copyable text={key} />
      </p>
    </InfoDialog>,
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
