import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { RequestError } from '../../data/api.ts';
import type { Change } from '../../data/changes.ts';
import type { Fields } from '../controls.tsx';
import { readFields, toSubmitHandler } from '../controls.tsx';
import { Copyable } from '../text/text.tsx';
import { describeFailure, type Plan, useAction } from './use-action.ts';

export interface ActionFormProps<T> {
  /** Label of the submit button. */
  readonly verb: string;
  /** Builds the change that the form stands for now. @throws RequestError for invalid input */
  readonly change: (fields: Fields) => Change<T>;
  /** The change waits for its plan, and is refused with it. */
  readonly plan?: Plan<unknown>;
  /** `false` disables the submit button. */
  readonly isReady?: boolean;
  readonly onDone?: (response: T) => void;
  readonly children?: ComponentChildren;
}

/** A form that makes a change, and shows the equivalent command of the request that it would send. */
export function ActionForm<T>(
  props: ActionFormProps<T> & { readonly class?: string; readonly buttons?: ComponentChildren },
) {
  const { verb, change, plan, onDone } = props;
  const { isBusy, error, run } = useAction('form');
  const form = useRef<HTMLFormElement>(null);
  const [command, setCommand] = useState<string>();
  const build = () => change(readFields(form.current as HTMLFormElement));
  const update = () => setCommand(findCommand(build));
  useLayoutEffect(update);
  const isReady = props.isReady !== false && plan?.isReady !== false;
  const submit = toSubmitHandler(() => isReady && void run(build, { onDone }));
  return (
    <form ref={form} class={props.class} onInput={update} onSubmit={submit}>
      {props.children}
      <Command text={command} />
      <Failure of={plan?.error ?? error} />
      <div class="actions">
        {props.buttons}
        {/* A disabled button would lose the focus. */}
        <button type="submit" class="primary" disabled={!isReady} aria-disabled={isBusy}>
          {verb}
        </button>
      </div>
    </form>
  );
}

export function Command({ text }: { readonly text: string | undefined }) {
  if (text === undefined) return null;
  return (
    <p class="detail">
      CLI equivalent: <Copyable text={text} />
    </p>
  );
}

export function Failure({ of: error }: { readonly of: RequestError | undefined }) {
  if (error === undefined) return null;
  return (
    <p class="error-text message" role="alert">
      {describeFailure(error)}
    </p>
  );
}

/** Invalid input has no command. Its error appears when the form is submitted. */
function findCommand(build: () => Change): string | undefined {
  try {
    return build().command;
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}
