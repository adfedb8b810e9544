import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { useCall } from '../../state/use-call.ts';
import { CallResult } from '../common/call-result.tsx';
import { ResourceRow } from '../record/resource-row.tsx';

const RECORDS_SHOWN_MAX = 64;

/** Lists the records by description, since an id does not tell the patient what was read. */
export function OpenedEntries({ patient, ids }: { patient: string; ids: readonly string[] }) {
  const state = useCall('record.listRecordsById', { patient, ids: ids.slice(0, RECORDS_SHOWN_MAX) });
  return (
    <CallResult state={state}>
      {(rows) => (
        <ul class="lines">
          {rows.map(({ id, read }) => (
            <li key={id}>
              {read === null ? (
                <a href={`${patientBase(patient)}/records/${id}`}>{t('clinical.untitled')}</a>
              ) : (
                <>
                  <ResourceRow read={read} href={`${patientBase(patient)}/records/${id}`} />
                  <span class="line-facts">{formatPhrase(read.time)}</span>
                </>
              )}
            </li>
          ))}
          {rows.length < ids.length ? (
            <li>{t('patient.line.others', { count: ids.length - rows.length })}</li>
          ) : null}
        </ul>
      )}
    </CallResult>
  );
}
