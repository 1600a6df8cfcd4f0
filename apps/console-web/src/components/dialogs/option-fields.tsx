import { describeSyntax, type OptionField } from '../../data/submit-fields.ts';
import { Select } from '../controls.tsx';

/** The options that are shown without opening "More options". */
const COMMON: ReadonlySet<string> = new Set(['priority', 'delay', 'timeout', 'retries', 'tags', 'unique']);

/** Form fields for task options. The page supplies the field for the queue, because it knows the choices. */
export function OptionFields({ fields }: { readonly fields: readonly OptionField[] }) {
  const render = (shown: readonly OptionField[]) => (
    <div class="field-grid">
      {shown.map((field) => (
        <Field key={field.name} field={field} />
      ))}
    </div>
  );
  return (
    <>
      {render(fields.filter(({ name }) => COMMON.has(name)))}
      <details>
        <summary>More options</summary>
        {render(fields.filter(({ name }) => !COMMON.has(name) && name !== 'queue'))}
      </details>
    </>
  );
}

function Field({ field }: { readonly field: OptionField }) {
  const { name, label, kind, schema } = field;
  const common = { id: `option-${name}`, name, 'aria-describedby': `about-${name}` };
  return (
    <div class="field">
      <label for={common.id}>
        {kind === 'flag' && <input {...common} type="checkbox" />} {label}
      </label>
      {kind === 'choice' && <Select {...common} options={[['', 'Default'], ...(schema.enum ?? [])]} />}
      {kind !== 'choice' && kind !== 'flag' && (
        <input {...common} autocomplete="off" spellcheck={false} placeholder={describeSyntax(field)} />
      )}
      <span id={common['aria-describedby']} class="detail">
        {schema.description}
      </span>
    </div>
  );
}
