import './key-information.css';
import { useState } from 'preact/hooks';
import { Button, Link, Panel } from '../../design/index.ts';
import type { KeyInformationSectionView, MissingReason } from '../../worker/record/key-information.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';

const SHOWN_FIRST = 8;
/** What can be written by hand. */
const FORMS: Readonly<Record<string, string>> = {
  allergies: 'allergy',
  conditions: 'condition',
  drugs: 'drug',
};
/** What may harm at the next contact. */
const GRAVE: readonly string[] = ['directives', 'allergies', 'alerts', 'drugs-disputed'];

interface KeyInformationProps {
  sections: readonly KeyInformationSectionView[];
  /** Why there may be more. */
  gap?: MissingReason | null;
  /** Where the pages of the record are. */
  base?: string;
  isReadOnly?: boolean;
}

/** The key information, whatever its date, under the name of its section. */
export function KeyInformationSections({ sections, gap = null, ...rest }: KeyInformationProps) {
  // Where nothing stands, each section says so itself; of a share, which leaves out most, one line does.
  const isPart = sections.some((section) => section.gap === null);
  const unshared = sections.filter((section) => section.gap === 'unshared');
  const names = listText(unshared.map(({ section }) => formatPhrase({ word: `section.${section}` })));
  return (
    <div class="holds">
      {gap === null || !isPart ? null : <p class="holds-gap">{t(`clinical.gap.rest.${gap}`)}</p>}
      {sections.map((section) =>
        unshared.includes(section) ? null : <Section key={section.section} view={section} {...rest} />,
      )}
      {names === '' ? null : <p class="holds-gap">{t('record.unshared', { names })}</p>}
    </div>
  );
}

function Section({
  view,
  base,
  isReadOnly,
}: Pick<KeyInformationProps, 'base' | 'isReadOnly'> & { view: KeyInformationSectionView }) {
  const { section, lines, gap } = view;
  const [shown, setShown] = useState(SHOWN_FIRST);
  const items = lines.filter(({ isItem }) => isItem);
  // Warnings and counts stay visible however long the list is; a gap replaces only the word that there is nothing.
  const remarks = lines.filter(({ isItem, kind }) => !isItem && (gap === null || kind !== 'absence'));
  const visible = [...items.slice(0, shown), ...remarks];
  const left = items.length - shown;
  const title = formatPhrase({ word: `section.${section}` });
  const form = FORMS[section];
  const add =
    base === undefined || form === undefined || isReadOnly === true ? null : (
      <Link to={`${base}/entries/${form}`} label={`${t('clinical.add')}: ${title}`}>
        {t('clinical.add')}
      </Link>
    );
  return (
    <Panel title={title} actions={add}>
      {gap === null ? null : <p>{t(`clinical.gap.${gap}`)}</p>}
      {visible.length === 0 ? null : (
        <ul class={GRAVE.includes(section) ? 'held is-grave' : 'held'}>
          {visible.map(({ kind, text, record, isItem }, i) => (
            <li key={i} class={kind === 'omitted' ? 'is-word soft' : isItem ? undefined : 'is-word'}>
              {record === '' || base === undefined ? (
                formatPhrase(text)
              ) : (
                <a href={`${base}/records/${record}`}>{formatPhrase(text)}</a>
              )}
            </li>
          ))}
        </ul>
      )}
      {left <= 0 ? null : (
        <Button kind="quiet" onClick={() => setShown(lines.length)}>
          {t('design.table.more', { count: left })}
        </Button>
      )}
    </Panel>
  );
}
