import type { When } from '#base';
import { useState } from 'preact/hooks';
import { Button, ErrorMessage, type ButtonKind } from '../../design/index.ts';
import { shellDialog } from '../../state/shell-dialog.ts';
import { useWantedDraft } from '../../state/unsaved-drafts.ts';
import { useAction } from '../../state/use-action.ts';
import { refreshWorklist } from '../../state/worklist.ts';
import { t, withStaffTexts } from '../../i18n/translate.ts';
import type { ChartWork } from '../../worker/alerts/worklist.ts';

export interface AcknowledgeButtonProps {
  chart: Pick<ChartWork, 'patient' | 'person' | 'grant' | 'isReadOnly'>;
  records: string[];
  text: string;
  /** Identifies the row that this button belongs to. */
  about: string;
  /** Titles a comment. */
  subject: { kind: 'value' | 'results' | 'device'; when: When };
  kind?: ButtonKind;
  /** Default: true. */
  hasComment?: boolean;
  onDone?: () => void;
}

/** Acknowledges an alert. The button stays busy until the row has been removed from the worklist. */
export function AcknowledgeButton(props: AcknowledgeButtonProps) {
  const {
    chart: { patient, isReadOnly },
    records,
    text,
    about,
    kind = 'secondary',
    hasComment = true,
    onDone,
  } = props;
  const action = useAction('alerts.acknowledge', { title: `${text}: ${about}` });
  const [isBusy, setBusy] = useState(false);
  const acknowledge = async (): Promise<void> => {
    setBusy(true);
    if (await action.run({ patient, records })) {
      await refreshWorklist();
      onDone?.();
    }
    setBusy(false);
  };
  const [hasLoadFailed, setLoadFailed] = useState(false);
  // A comment belongs to exactly these results, and must not become the draft for others.
  const draft = `comment:${patient}:${records.toSorted().join()}`;
  const comment = async (): Promise<void> => {
    const loaded = await withStaffTexts(import('./comment-dialog.tsx')).catch(() => undefined);
    setLoadFailed(loaded === undefined);
    if (loaded) shellDialog.value = <loaded.CommentDialog {...props} draft={draft} />;
  };
  useWantedDraft(draft, () => void comment());
  if (isReadOnly) return hasComment && <p class="soft small">{t('urgent.read-only')}</p>;
  return (
    <div>
      <Button kind={kind} isBusy={isBusy} label={`${text}: ${about}`} onClick={() => void acknowledge()}>
        {text}
      </Button>{' '}
      {hasComment && (
        <Button kind="quiet" label={`${t('urgent.comment')}: ${about}`} onClick={() => void comment()}>
          {t('urgent.comment')}
        </Button>
      )}
      {hasLoadFailed ? <p role="alert">{t('design.not-loaded')}</p> : null}
      {action.error === undefined ? null : <ErrorMessage error={action.error} />}
    </div>
  );
}
