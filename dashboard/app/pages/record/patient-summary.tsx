import { Panel, PatientBanner, Time } from '../../design/index.ts';
import type { SummaryView } from '../../worker/record/patient-summary.ts';
import { t } from '../../i18n/translate.ts';
import { Holds } from './key-information.tsx';
import { ReadLine } from './resource-row.tsx';

/** A patient summary: who, unless the page says that already, as of when, and what a stranger has to know first. */
export function SummarySheet({ summary, isAlone = true }: { summary: SummaryView; isAlone?: boolean }) {
  const { asOfMs, banner, sections, others } = summary;
  return (
    <div class="stack">
      {isAlone ? <PatientBanner banner={banner} /> : null}
      <p>
        <strong>
          {t('record.summary.as-of')} {asOfMs === null ? t('design.unknown') : <Time atMs={asOfMs} />}
        </strong>{' '}
        <span class="soft">{t('record.summary.later')}</span>
      </p>
      <Holds sections={sections} />
      {others.length === 0 ? null : (
        <Panel title={t('record.summary.others')}>
          <ul class="lines">
            {others.map((read, i) => (
              <li key={i}>
                <ReadLine read={read} />
              </li>
            ))}
          </ul>
        </Panel>
      )}
    </div>
  );
}
