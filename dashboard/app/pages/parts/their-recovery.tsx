import { Button, Notice } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { t } from '../../words/translate.ts';
import { Outcome } from './outcome.tsx';

/** The account of somebody in one's care is getting new keys: her doctor and her guardian can stop that. */
export function TheirRecovery(props: {
  person: string;
  name: string;
  onDone: (done: { height: number }) => void;
}) {
  const stop = useAction('account.stop-recovery');
  const run = async (): Promise<void> => {
    const done = await stop.run({ person: props.person });
    if (done !== undefined) props.onDone(done);
  };
  return (
    <Notice tone="halt" title={t('sharing.recovery.title', { name: props.name })}>
      <p>{t('sharing.recovery.text')}</p>
      <Outcome of={stop} />
      <div class="actions">
        <Button kind="danger" isBusy={stop.isRunning} onClick={() => void run()}>
          {t('sharing.recovery.stop')}
        </Button>
      </div>
    </Notice>
  );
}
