import { useState } from 'preact/hooks';

/** The fields of a bulk retry that say where durable tasks begin. */
export interface RetryStart {
  readonly from?: string;
  readonly fromRelease?: string;
}

const CHOICES = [
  ['', 'Where they failed'],
  ['from', 'This step'],
  ['fromRelease', 'Their first step on this release'],
] as const;

/** A step or release also narrows the retry to the tasks that have it. */
export function RetryStartChoice({ onChange }: { readonly onChange: (start: RetryStart) => void }) {
  const [[field, name], setChoice] = useState<readonly [string, string]>(['', '']);
  const choose = (nextField: string, nextName: string) => {
    setChoice([nextField, nextName]);
    onChange(nextField === '' || nextName === '' ? {} : { [nextField]: nextName });
  };
  return (
    <div class="choice">
      <label class="choice">
        Durable tasks begin from
        <select value={field} onChange={({ currentTarget }) => choose(currentTarget.value, name)}>
          {CHOICES.map(([value, text]) => (
            <option key={value} value={value}>
              {text}
            </option>
          ))}
        </select>
      </label>
      {field !== '' && (
        <input
          aria-label={field === 'from' ? 'Step' : 'Release'}
          value={name}
          autocomplete="off"
          onInput={({ currentTarget }) => choose(field, currentTarget.value)}
        />
      )}
    </div>
  );
}
