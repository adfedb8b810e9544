import { ErrorMessage, ProgressBar } from '../../design/index.ts';
import type { ActionState } from '../../state/use-action.ts';

/** The status of a user's action: `working` while a slow action runs, and the error if it fails. */
export function ActionStatus(props: { of: Omit<ActionState<never, unknown>, 'run'>; working?: string }) {
  const { of: action, working } = props;
  if (action.isRunning && working !== undefined) return <ProgressBar step={action.step} label={working} />;
  return action.error === undefined ? null : <ErrorMessage error={action.error} />;
}
