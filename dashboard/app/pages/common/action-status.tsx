import { Failure, Progress } from '../../design/index.ts';
import type { Action } from '../../state/use-action.ts';

/** How something that a person set off is going: `working` while it runs, where that takes a while, and why it failed. */
export function Outcome(props: { of: Omit<Action<never, unknown>, 'run'>; working?: string }) {
  const { of: action, working } = props;
  if (action.isRunning && working !== undefined) return <Progress step={action.step} label={working} />;
  return action.error === undefined ? null : <Failure error={action.error} />;
}
