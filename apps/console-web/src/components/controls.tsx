import type { ButtonHTMLAttributes, ComponentChildren, InputHTMLAttributes, TextareaHTMLAttributes } from 'preact';

/** A button that submits no form. */
export function Button(props: ButtonHTMLAttributes) {
  return <button type="button" class="secondary" {...props} />;
}

interface FieldProps {
  readonly label: ComponentChildren;
  /** Receives the text after each edit. */
  readonly onText?: (text: string) => void;
}

/** A labelled input. */
export function Field({
  label,
  onText,
  ...input
}: FieldProps & Omit<InputHTMLAttributes, 'label'> & { readonly list?: string }) {
  return (
    <label class="field">
      {label}
      <input autocomplete="off" {...(input as object)} onInput={({ currentTarget }) => onText?.(currentTarget.value)} />
    </label>
  );
}

/** A labelled text area for code or JSON. */
export function CodeField({ label, onText, ...area }: FieldProps & Omit<TextareaHTMLAttributes, 'label'>) {
  return (
    <label class="field">
      {label}
      <textarea spellcheck={false} {...area} onInput={({ currentTarget }) => onText?.(currentTarget.value)} />
    </label>
  );
}

interface CheckboxProps {
  readonly name?: string;
  /** Absent if only the form reads it. */
  readonly checked?: boolean;
  readonly onToggle?: (isChecked: boolean) => void;
  readonly children: ComponentChildren;
}

export function Checkbox({ onToggle, children, ...input }: CheckboxProps) {
  return (
    <label class="choice">
      <input type="checkbox" {...input} onChange={({ currentTarget }) => onToggle?.(currentTarget.checked)} />
      {children}
    </label>
  );
}

interface SelectProps<Value extends string> {
  /** Each is a value, or a value with its text. */
  readonly options: readonly (Value | readonly [value: Value, text: string])[];
  /** Absent if only the form reads it. */
  readonly value?: Value;
  readonly initial?: Value;
  readonly onChoose?: (value: Value) => void;
  readonly name?: string;
  readonly id?: string;
  readonly class?: string;
  readonly required?: boolean;
  readonly 'aria-label'?: string;
  readonly 'aria-describedby'?: string;
}

export function Select<Value extends string>({ options, initial, onChoose, ...select }: SelectProps<Value>) {
  return (
    <select {...select} onChange={({ currentTarget }) => onChoose?.(currentTarget.value as Value)}>
      {options.map((option) => {
        const [value, text] = typeof option === 'string' ? [option, option] : option;
        return (
          <option key={value} value={value} {...(value === initial && { selected: true })}>
            {text}
          </option>
        );
      })}
    </select>
  );
}

/** A labelled list of options: below its label as a `field`, or beside it as a `choice`. */
export function SelectField<Value extends string>({
  label,
  look,
  ...select
}: SelectProps<Value> & { readonly label: ComponentChildren; readonly look: 'field' | 'choice' }) {
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: `Select` renders the control.
    <label class={look}>
      {label}
      <Select {...select} />
    </label>
  );
}

/** A text field that filters the page with each keystroke. */
export function SearchField({
  label,
  placeholder = label,
  value,
  onText,
}: Readonly<{ label: string; placeholder?: string; value: string; onText: (text: string) => void }>) {
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={placeholder}
      value={value}
      onInput={({ currentTarget }) => onText(currentTarget.value)}
    />
  );
}

/** Returns the handler of a form that the page reads itself. */
export function toSubmitHandler(read: (fields: Fields) => void) {
  return (event: SubmitEvent) => {
    event.preventDefault();
    read(readFields(event.currentTarget as HTMLFormElement));
  };
}

/** The named fields of a form. */
export interface Fields {
  /** Returns the trimmed text, or an empty one. */
  readonly text: (name: string) => string;
  readonly optional: (name: string) => string | undefined;
  readonly all: (name: string) => readonly string[];
}

export function readFields(form: HTMLFormElement): Fields {
  const data = new FormData(form);
  const text = (name: string) => String(data.get(name) ?? '').trim();
  return { text, optional: (name) => text(name) || undefined, all: (name) => data.getAll(name).map(String) };
}
