import { markedPhrase } from '#client/clinical';
import { ResultFlags, Tag, UncheckedNote } from '../../design/index.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';

/** Of a letter, a list has the beginning; its page has all. */
const LINE_LENGTH_MAX = 200;
const LETTERS: ReadonlySet<string> = new Set(['Communication', 'DocumentReference']);

/** A resource in a list: what it is, what was found, and whether it counts. `href`: its page. */
export function ResourceRow({ read, href }: { read: ResourceDisplayView; href?: string }) {
  const title = <ResourceTitle read={read} />;
  return (
    <>
      <span class="line-title">{href === undefined ? title : <a href={href}>{title}</a>}</span>
      {resourceValueText(read) === '' ? null : (
        <span class="line-end">
          <ResourceValue read={read} isExcerpt={href !== undefined} />
        </span>
      )}
    </>
  );
}

/** What was found; struck through when it no longer counts. `isExcerpt` shortens a letter. */
export function ResourceValue({ read, isExcerpt }: { read: ResourceDisplayView; isExcerpt: boolean }) {
  const whole = resourceValueText(read);
  const isCut = isExcerpt && LETTERS.has(read.type) && whole.length > LINE_LENGTH_MAX;
  const text = isCut ? `${whole.slice(0, LINE_LENGTH_MAX)}…` : whole;
  return read.struck === null ? <>{text}</> : <s>{text}</s>;
}

/** What it is. `[Mass/volume]` in a name of LOINC says what the unit of the value says better. */
export const resourceTitleText = ({ head, type }: ResourceDisplayView): string =>
  type === 'Observation' ? formatPhrase(head).replace(/ \[[^\]]+\](?= in )/, '') : formatPhrase(head);

/** What it is; struck through when it counts for nothing. */
export function ResourceTitle({ read }: { read: ResourceDisplayView }) {
  const { type, struck } = read;
  const text = resourceTitleText(read) || type || t('clinical.untitled');
  return struck === null ? <>{text}</> : <s>{text}</s>;
}

/** Why it counts for nothing, or what is outside the usual. */
export function ResourceTags({
  read: { struck, flags, unchecked, correction },
}: {
  read: ResourceDisplayView;
}) {
  return (
    <>
      {struck === null ? null : <Tag>{formatPhrase(struck)}</Tag>}
      {correction === undefined ? null : <Tag>{t('record.corrected')}</Tag>}
      <ResultFlags flags={flags} /> <UncheckedNote reason={unchecked} />
    </>
  );
}

/** A report's flags are those of all its results, so they must not stand behind the last one. */
export const hasSeveralResults = ({ type, parts }: ResourceDisplayView): boolean =>
  type === 'DiagnosticReport' && parts.length > 1;

/** Value and parts in one line. */
export function resourceValueText(read: ResourceDisplayView): string {
  const { value, parts } = read;
  const isMarked = hasSeveralResults(read);
  const named = parts.map((part) => {
    const found = isMarked ? markedPhrase(part.value, part.flags) : part.value;
    return listText([formatPhrase(part.name), formatPhrase(found)].filter(Boolean), ': ');
  });
  return listText([formatPhrase(value), ...named].filter(Boolean), '; ');
}
