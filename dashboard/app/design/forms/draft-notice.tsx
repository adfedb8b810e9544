import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { Button } from '../button.tsx';
import { Notice } from '../notice.tsx';

/** Tells the user that a form was restored from a draft, and offers to discard it. */
export function DraftNotice({
  restored,
  onDiscard,
}: {
  restored: { atMs: number; mayBeSent: boolean } | undefined;
  onDiscard: () => void;
}) {
  return (
    <div role="status">
      {restored === undefined ? null : (
        <Notice title={t('clinical.draft.restored', { time: minuteText(restored.atMs) })}>
          <p>{restored.mayBeSent ? t('error.timed-out.action') : t('clinical.draft.where')}</p>
          <Button kind="quiet" onClick={onDiscard}>
            {t('clinical.draft.discard')}
          </Button>
        </Notice>
      )}
    </div>
  );
}
