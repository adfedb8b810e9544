import type { ComponentChildren } from 'preact';
import type { Phrase } from '#client/clinical';
import { formatPhrase } from '../i18n/format-phrase.ts';
import { listText } from '../i18n/locale.ts';
import { t } from '../i18n/translate.ts';
import type { SourceLink } from '../worker/record/key-information.ts';

/** A short label that opens its lines. A printout has them in full, but not the children. */
export function Disclosure(props: {
  label: string;
  lines: readonly string[];
  isWarning?: boolean;
  children?: ComponentChildren;
}) {
  const lines = props.lines.filter(Boolean);
  return lines.length === 0 ? null : (
    <>
      <details class={props.isWarning ? 'disclosure is-warning no-print' : 'disclosure no-print'}>
        <summary>{props.label}</summary>
        {lines.map((line) => (
          <p key={line} class="sentence">
            {line}
          </p>
        ))}
        {props.children}
      </details>
      <p class="print-only small">{listText([props.label, ...lines], ' · ')}</p>
    </>
  );
}

/** The one mark of a list that may lack entries. Renders nothing without a reason. */
export function IncompleteMark(props: {
  /** Why the reader does not have the whole list, or ''. */
  gap: string;
  /** The counts of what the list does not show. */
  omitted: readonly Phrase[];
  toOpen?: readonly SourceLink[] | undefined;
  /** The path of the record's pages. */
  base?: string | undefined;
}) {
  const { gap, omitted, toOpen = [], base } = props;
  // The reader has these documents, so nothing is missing.
  const isOnlyUnread = gap === '' && hasOnly(omitted, (word) => HISTORY.test(word) || word === UNREAD);
  return (
    <Disclosure
      label={t(isOnlyUnread ? 'clinical.check' : 'clinical.partial')}
      lines={[gap, ...omitted.filter((one) => !isOnlyHistory(one)).map(formatPhrase)]}
      isWarning
    >
      {base === undefined
        ? null
        : toOpen.map(({ record, title }) => (
            <p key={record}>
              <a href={`${base}/records/${record}`}>{formatPhrase(title)}</a>
            </p>
          ))}
    </Disclosure>
  );
}

const UNREAD = 'omitted.unread-document';
const HISTORY =
  /^(?:not-shown|omitted\.(?:ended|earlier|ruled-out|not-done|proposed|supply|dispensed|absence|results|more-documents))$/;

/** Whether a count of omitted entries names only past, repeated or unused ones, which leave a list complete. */
export const isOnlyHistory = (phrase: Phrase): boolean => hasOnly(phrase, (word) => HISTORY.test(word));

function hasOnly(phrase: Phrase | number, isAllowed: (word: string) => boolean): boolean {
  const isFine = (part: Phrase | number): boolean => hasOnly(part, isAllowed);
  if (typeof phrase !== 'object') return !/\p{L}/u.test(String(phrase));
  if ('word' in phrase) return isAllowed(phrase.word) && Object.values(phrase.facts ?? {}).every(isFine);
  return 'date' in phrase || phrase.every(isFine);
}
