import type { CreatedToken } from '@reeve/console/answers';
import { RIGHT_MEANINGS, RIGHTS } from '@reeve/console/rights';
import { useState } from 'preact/hooks';
import { post } from '../../data/api.ts';
import { may } from '../../data/session.ts';
import { Copyable } from '../text/text.tsx';
import { Dialog } from './dialog.tsx';
import { Close, FormDialog } from './form-dialog.tsx';

const DAY_MS = 24 * 3_600_000;
const EXPIRY_CHOICES = [
  ['90', '90 days'],
  ['7', '7 days'],
  ['365', '1 year'],
  ['', 'Never'],
] as const;

interface Props {
  readonly onClose: () => void;
  readonly onCreated: () => void;
}

/** Creates an API key and shows it once. */
export function NewToken({ onClose, onCreated }: Props) {
  const [created, setCreated] = useState<CreatedToken>();
  const create = async (form: FormData) => {
    const queues = splitCommas(form.get('queues'));
    const days = Number(form.get('days'));
    const token = {
      name: String(form.get('name')).trim(),
      may: form.getAll('may'),
      ...(queues.length > 0 && { queues }),
      ...(days > 0 && { expiresInMs: days * DAY_MS }),
    };
    setCreated(await post<CreatedToken>('/tokens', token));
    onCreated();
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
    <FormDialog title="Create API key" verb="Create" onSubmit={create} onClose={onClose}>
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
    </FormDialog>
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

function splitCommas(text: FormDataEntryValue | null): readonly string[] {
  return String(text ?? '')
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
}
