import type { ApiRoute, Asked } from '../api/route.ts';

/** Records a change in the audit log before the response is sent. Worker traffic is too frequent to record. */
export async function noteChange(route: ApiRoute, asked: Asked<unknown, unknown>): Promise<void> {
  if (route.method === 'GET' || route.may === 'work') return;
  const about = route.about === undefined ? asked.params : route.about(asked as Asked<never, never>);
  if (about === undefined) return;
  const { state, caller } = asked;
  await state.audit.note({ by: caller.name, call: `${route.method} ${route.path}`, about }, Date.now());
  state.shared.forget('audit');
}
