/** A story or a fault: something that a step of a plan does. */
export interface Action<Context, Result> {
  /** The values that a seed draws each parameter from. The first is the default in a plan file. Flags are 0 or 1. */
  readonly choices: Readonly<Record<string, readonly number[]>>;
  run(context: Context, params: Readonly<Record<string, number>>): Result;
}

/** Returns a function that declares actions and infers the names of their parameters. */
export function actionsOn<Context, Result>() {
  return <Name extends string>(
    choices: Readonly<Record<Name, readonly number[]>>,
    run: (context: Context, params: Readonly<Record<Name, number>>) => Result,
  ): Action<Context, Result> => ({ choices, run });
}
