/** The sequential specification of an object, against which linearizability is checked. */
export interface SequentialModel<State, Action, Answer> {
  readonly initial: State;
  /** The unknown state, which is consistent with any first response. */
  readonly anything: State;
  /**
   * Returns the state after an action with this response, or undefined if the response is impossible in this state.
   * Without a response, returns the state after the action took effect.
   */
  next(state: State, action: Action, answer: Answer | undefined): State | undefined;
  /** Whether an action with this response left the state unchanged. */
  observes(action: Action, answer: Answer | undefined): boolean;
  /** Formats a state. Equal strings must mean equal states. */
  describeState(state: State): string;
  describeCall(action: Action, answer: Answer | undefined): string;
}
