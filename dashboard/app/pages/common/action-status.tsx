import { ErrorMessage, ProgressBar } from '../../design/index.ts';
import type { ActionState } from '../../state/use-action.ts';

/** How something that a person set off is going: `working` while it runs, where that takes a while, and why it failed. */
export function ActionStatus(props: { of: Omit<ActionState<never, unknown>, 'run'>; working?: string }) {
  const { of: action, working } = props;
  if (action.isRunning && working !== undefined) return <ProgressBar step={action.step} label={working} />;
  return action.error === undefined ? null : <ErrorMessage error={action.error} />;
}
