import { ErrorMessage, Notice } from '../../design/index.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { ShareInput } from '../../worker/sharing/share-calls.ts';

/** Warns, before a share is created, that the chosen months exclude the records that the study asked for. */
export function StudyWarning({ patient, input }: { patient: string; input: ShareInput }) {
  const { categories, months, includeEarlier = false, includeCurrent = false } = input;
  const state = useCall('share.previewShare', {
    patient,
    categories,
    months,
    includeEarlier,
    includeCurrent,
  });
  if (state.kind === 'failed') return <ErrorMessage error={state.error} onRetry={state.reload} />;
  const { emptyCategories: empty = [], incompleteLists = [] } = state.kind === 'ready' ? state.value : {};
  const partial = incompleteLists.filter((name) => !empty.includes(name));
  return (
    <div role="status">
      {empty.length + partial.length === 0 ? null : (
        <Notice tone="wait" title={t('sharing.new.missing')}>
          {empty.length === 0 ? null : (
            <p>{t('sharing.new.missing.empty', { names: categoryNames(empty) })}</p>
          )}
          {partial.length === 0 ? null : (
            <p>{t('sharing.new.missing.partial', { names: categoryNames(partial) })}</p>
          )}
        </Notice>
      )}
    </div>
  );
}
