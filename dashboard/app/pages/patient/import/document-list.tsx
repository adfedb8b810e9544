import { Literal, Table } from '../../../design/index.ts';
import type { DocumentPreview } from '#client/clinical';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { fileSizeText } from '../../../i18n/format.ts';
import { t } from '../../../i18n/translate.ts';

/** Lists the files that an import stores unchanged. `count` includes files that are not listed. */
export function DocumentList({ documents, count }: { documents: readonly DocumentPreview[]; count: number }) {
  if (documents.length === 0) return null;
  return (
    <div class="stack">
      <Table
        caption={t('patient.import.documents')}
        rows={documents}
        keyOf={({ name, title }) => `${name} ${title}`}
        columns={[
          {
            label: t('patient.import.documents.title'),
            isHead: true,
            cell: ({ title }) => <Literal>{title}</Literal>,
          },
          {
            label: t('patient.import.documents.date'),
            cell: ({ day, isDateEstimated }) => {
              const date = formatPhrase({ date: day });
              return isDateEstimated ? t('patient.import.documents.estimated', { date }) : date;
            },
          },
          {
            label: t('patient.import.documents.file'),
            cell: (document) => <FileFacts document={document} />,
          },
        ]}
      />
      {count > documents.length ? (
        <p>{t('patient.import.documents.more', { count: count - documents.length })}</p>
      ) : null}
    </div>
  );
}

function FileFacts({ document: { name, size, files, person, text } }: { document: DocumentPreview }) {
  return (
    <div>
      <div>
        <Literal>{name.replace(/^.*\/(?=.)/, '')}</Literal>{' '}
        <span class="unbroken">({fileSizeText(size)})</span>
      </div>
      {files > 1 ? <div class="soft">{t('patient.import.documents.packed', { count: files })}</div> : null}
      {person === undefined ? null : (
        <div class="soft">
          {t('patient.import.about')} <Literal>{person}</Literal>
        </div>
      )}
      {text === undefined ? null : <div class="soft">{t(`patient.document.text.${text}`)}</div>}
    </div>
  );
}
