/** Webhook targets for problem notifications. */
export { isTargetName, NotifyStore, type NotifyTarget, TARGET_NAME_RULE } from './notify-store.ts';
