import { Literal, Notice } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import type { UnreadableEntry } from '../../worker/record/unreadable-entries.ts';

interface Props {
  text: string;
  entries: readonly NonNullable<UnreadableEntry['replaced']>[];
}

/** Lists the earlier versions that become current again when unreadable ones are given up. */
export const ReturningEntries = ({ text, entries }: Props) =>
  entries.length === 0 ? null : (
    <Notice tone="wait" text={text}>
      <ul class="bullets">
        {entries.map(({ id, title, isMedicine }) => (
          <li key={id}>
            <Literal>{formatPhrase(title)}</Literal>
            {isMedicine ? (
              <p>
                <strong>{t('record.unreadable.may-be-stopped')}</strong>
              </p>
            ) : null}
          </li>
        ))}
      </ul>
    </Notice>
  );
