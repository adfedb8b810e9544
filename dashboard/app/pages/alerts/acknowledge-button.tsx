import { useState } from 'preact/hooks';
import { Button, ErrorMessage, type ButtonKind } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { refreshWorklist } from '../../state/worklist.ts';

interface AcknowledgeButtonProps {
  patient: string;
  records: string[];
  text: string;
  /** Says which of several lines it is for. */
  about: string;
  kind?: ButtonKind;
  onDone?: () => void;
}

/** Stays busy until the line has left the worklist. */
export function AcknowledgeButton({
  patient,
  records,
  text,
  about,
  kind = 'secondary',
  onDone,
}: AcknowledgeButtonProps) {
  const action = useAction('alerts.acknowledge');
  const [isBusy, setBusy] = useState(false);
  const acknowledge = async (): Promise<void> => {
    setBusy(true);
    if (await action.run({ patient, records })) {
      await refreshWorklist();
      onDone?.();
    }
    setBusy(false);
  };
  return (
    <div>
      <Button kind={kind} isBusy={isBusy} label={`${text}: ${about}`} onClick={() => void acknowledge()}>
        {text}
      </Button>
      {action.error === undefined ? null : <ErrorMessage error={action.error} />}
    </div>
  );
}
