import type { ComponentChildren } from 'preact';
import { Button, ProofStatus } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { KeyInformationView } from '../../worker/record/key-information.ts';
import { isOnlyCounts } from './key-information.tsx';
import { foldedCoverage } from './measurements/latest-coverage.tsx';
import type { Latest } from './measurements/use-latest.ts';

/** The overview's one disclosure: the entries that it does not show, and then its proof. */
export function OverviewDetails(props: {
  keyInformation: KeyInformationView;
  latest: Latest;
  /** More about the proof. */
  children: ComponentChildren;
}) {
  const { keyInformation, latest, children } = props;
  const view = latest.state.kind === 'ready' ? latest.state.value : undefined;
  const earlier = view ? foldedCoverage(latest, view) : [];
  const counts =
    keyInformation.sections.find(isOnlyCounts)?.lines.map(({ text }) => formatPhrase(text)) ?? [];
  const lines =
    counts.length === 0 ? earlier : [listText([t('record.not-listed'), ...counts], ' · '), ...earlier];
  const proof = keyInformation.proof !== null && !view?.unopened && !keyInformation.unopened && view?.proof;
  if (lines.length === 0) return <ProofStatus {...proof}>{children}</ProofStatus>;
  return (
    <>
      <p class="print-only small">{listText(lines, ' · ')}</p>
      <ProofStatus {...proof} label={t('record.overview.details')}>
        {lines.map((line) => (
          <p key={line} class="sentence">
            {line}
          </p>
        ))}
        {earlier.length === 0 ? null : (
          <Button kind="secondary" onClick={latest.openAll}>
            {t('latest.open')}
          </Button>
        )}
        {children}
      </ProofStatus>
    </>
  );
}
