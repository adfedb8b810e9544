/** What a share opens or leaves out besides its categories and months, said before it is created. */
import { Disclosure, Notice } from '../../design/index.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { ShareInput } from '../../worker/sharing/share-calls.ts';
import { LoadFailure } from '../common/load-failure.tsx';

export function ShareLimits({
  patient,
  input,
  isStudy,
}: {
  patient: string;
  input: ShareInput;
  isStudy: boolean;
}) {
  const { categories, months, includeEarlier = false, includeCurrent = false } = input;
  const marks = useCall('share.listWithheldCategories', { patient });
  const scope = useCall('share.previewShare', {
    patient,
    categories,
    ...(months && { months }),
    ...(isStudy && { purpose: 'HRESCH' }),
    includeEarlier,
    includeCurrent,
  });
  const failed = [marks, scope].find((state) => state.kind === 'failed');
  const withheld = marks.kind === 'ready' ? marks.value : undefined;
  const { emptyCategories = [], incompleteLists = [] } = scope.kind === 'ready' ? scope.value : {};
  const hasExtracts =
    !isStudy &&
    input.purpose === 'TREAT' &&
    ['allergy', 'medication', 'condition'].some((name) => categories.includes(name));
  const empty = isStudy ? emptyCategories : [];
  const missing = [
    { key: 'empty', names: empty },
    { key: 'partial', names: incompleteLists.filter((name) => !empty.includes(name)) },
    { key: 'withheld', names: categories.filter((name) => withheld?.includes(name)) },
  ] as const;
  const lines = missing.flatMap(({ key, names }) =>
    names.length === 0 ? (
      []
    ) : (
      <p key={key}>{t(`sharing.new.missing.${key}`, { names: categoryNames(names) })}</p>
    ),
  );
  return (
    <div role="status" class="stack">
      {categories.includes('document') ? <p class="small">{t('sharing.new.documents')}</p> : null}
      <Disclosure
        label={t('sharing.new.limits')}
        lines={[
          t('sharing.new.mentions'),
          withheld && hasExtracts ? t('sharing.new.extracts') : '',
          withheld ? t('sharing.new.kept-out') : '',
        ]}
      />
      {withheld === null ? (
        <Notice tone="busy" title={t('sharing.new.more')} text={t('sharing.new.more.text')} />
      ) : null}
      {input.mayTreat && withheld === null ? (
        <Notice tone="halt" text={t('error.input-invalid.treating-needs-vote.message')} />
      ) : null}
      {lines.length === 0 ? null : (
        <Notice tone="wait" title={t('sharing.new.missing')}>
          {lines}
        </Notice>
      )}
      {failed && <LoadFailure of={failed} />}
    </div>
  );
}
