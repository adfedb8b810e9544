import { DateOrTime, Literal, Panel, PatientBanner } from '../../design/index.ts';
import type { SummaryView } from '../../worker/record/patient-summary.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { KeyInformationSections } from './key-information.tsx';
import { ResourceRow, ResourceTags } from './resource-row.tsx';

/**
 * A patient summary: the patient's identity (unless the page already shows it), its date, and the key
 * information.
 */
export function PatientSummarySheet({
  summary,
  isAlone = true,
  isLive = false,
}: {
  summary: SummaryView;
  isAlone?: boolean;
  /** Whether it also lists entries from after its date. */
  isLive?: boolean;
}) {
  const { asOf, banner, sections, others } = summary;
  return (
    <div class="stack">
      {isAlone ? <PatientBanner banner={banner} /> : null}
      <p>
        <strong>
          {t('record.summary.as-of')} {asOf === null ? t('design.unknown') : <DateOrTime when={asOf} />}
        </strong>{' '}
        {isLive ? null : <span class="soft">{t('record.summary.later')}</span>}
      </p>
      <KeyInformationSections sections={sections} />
      {banner.address && (
        <p>
          {t('entry.details.address')}: <Literal>{banner.address}</Literal>
        </p>
      )}
      {sections.some(({ section }) => section === 'contacts') ? null : (
        <p class="soft">{t('record.summary.no-contacts')}</p>
      )}
      {others.length === 0 ? null : (
        <Panel title={t('record.summary.others')}>
          <ul class="lines">
            {others.map((read, i) => (
              <li key={i}>
                <ResourceRow read={read} />
                <span class="line-facts">
                  <Literal>{formatPhrase(read.time)}</Literal> <ResourceTags read={read} />
                </span>
              </li>
            ))}
          </ul>
        </Panel>
      )}
    </div>
  );
}
