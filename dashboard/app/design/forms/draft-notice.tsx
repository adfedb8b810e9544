import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { Button } from '../button.tsx';
import { Notice } from '../notice.tsx';

/** Tells the user that a form was restored from a draft, and offers to discard it; or that it has no draft. */
export function DraftNotice({
  of: { restored, isUnkept },
  onDiscard,
}: {
  of: { restored: { atMs: number; mayBeSent: boolean } | undefined; isUnkept: boolean };
  onDiscard: () => void;
}) {
  return (
    <div role="status">
      {isUnkept ? <Notice tone="wait" text={t('clinical.draft.unkept')} /> : null}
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
