/** A document's text and files. */
import './document.css';
import { useEffect, useState } from 'preact/hooks';
import { DownloadButton, Literal, Panel } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import type { RecordContents, RecordView } from '../../worker/record/record-view.ts';
import type { ChartRef } from '../../worker/record/resolve-access.ts';
import { fileName } from './file-name.ts';
import { LetterText } from './letter.tsx';
import { resourceTitleText } from './resource-text.ts';
import { StoredFileDownload } from './stored-file.tsx';
import { TextLines } from './text-lines.tsx';

type ShownContents = RecordContents & Pick<RecordView, 'id' | 'read'>;

export function Contents({ record, chartRef }: { record: ShownContents; chartRef: ChartRef }) {
  const title = record.read === null ? '' : resourceTitleText(record.read);
  return (
    <>
      <Letterhead record={record} />
      {record.letter && (
        <Panel>
          <LetterText rows={record.letter.rows} />
        </Panel>
      )}
      {record.attachments.map((attachment, i) => (
        <Attachment key={`${record.id} ${i}`} attachment={attachment} pageTitle={title} />
      ))}
      {record.files.map((file) => (
        <StoredFileDownload key={file.file} file={file} chartRef={chartRef} />
      ))}
    </>
  );
}

/** A letter's own author, date and patient, which need not be those of its import. */
function Letterhead({ record: { read, letter, attachments } }: { record: ShownContents }) {
  const shown = letter ?? attachments.find((one) => one.letter)?.letter;
  if (shown === undefined || read === null) return null;
  const facts = [
    [t('record.by'), shown.author || formatPhrase(read.by)],
    [t('record.when'), formatPhrase(read.time)],
    [t('record.letter.about'), shown.people?.join('; ')],
  ];
  return (
    <p class="letterhead">
      {facts.map(([label, value]) =>
        value ? (
          <span key={label}>
            <span class="soft">{label}: </span>
            <Literal>{value}</Literal>{' '}
          </span>
        ) : null,
      )}
    </p>
  );
}

/**
 * Shows an attachment from memory (`blob:`), with a type from our allowlist: an image, or a PDF in an
 * unprivileged frame. Letters and texts are shown as text, and any other file is only offered for download.
 */
function Attachment({
  attachment,
  pageTitle,
}: {
  attachment: RecordView['attachments'][number];
  pageTitle: string;
}) {
  const { mediaType, sentType, title, bytes, text, letter } = attachment;
  const [url, setUrl] = useState<string>();
  // A record never changes. A new address after each reload would take the reader back to a PDF's first page.
  useEffect(() => {
    const made = URL.createObjectURL(new Blob([bytes as BlobPart], { type: mediaType }));
    setUrl(made);
    return () => URL.revokeObjectURL(made);
  }, [bytes.length, mediaType]);
  const name = title === '' ? t('record.file') : title;
  return (
    <Panel {...(name !== pageTitle && { title: name })}>
      {letter ? (
        <LetterText rows={letter.rows} />
      ) : text !== undefined ? (
        <TextLines text={text} />
      ) : url === undefined ? null : mediaType.startsWith('image/') ? (
        <img class="document-picture" src={url} alt={name} />
      ) : mediaType === 'application/pdf' ? (
        <Pdf url={url} name={name} />
      ) : (
        <p class="soft">{t('record.unshown')}</p>
      )}
      <div class="actions">
        <DownloadButton file={() => Promise.resolve({ name: fileName(name, sentType), mediaType, bytes })}>
          {t('record.save')}
        </DownloadButton>
      </div>
    </Panel>
  );
}

/**
 * Shows a PDF in the browser's viewer, which runs in its own unprivileged process. Browsers without a viewer
 * offer a download.
 */
function Pdf({ url, name }: { url: string; name: string }) {
  return navigator.pdfViewerEnabled ? (
    <iframe class="document-frame" src={url} title={name} />
  ) : (
    <p class="soft">{t('record.pdf')}</p>
  );
}
