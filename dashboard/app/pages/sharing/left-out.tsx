/** Names the key information that the share form's choice leaves out, and offers the choices that include it. */
import '../common/common.css';
import type { LeftOutLine } from '#client/sdk';
import { Button, Literal, Notice } from '../../design/index.ts';
import { sharedCategoryName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { monthText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { LoadFailure } from '../common/load-failure.tsx';
import { FIRST_RECORD, including, toShareInput, type ShareValues } from './share-values.ts';

/** A quoted section can fill a page. Its source and first words name it. */
const LINE_LENGTH_MAX = 120;

interface LeftOutProps {
  patient: string;
  values: ShareValues;
  set: (part: Partial<ShareValues>) => void;
  nowMs: number;
}

export function LeftOutKeyInformation({ patient, values, set, nowMs }: LeftOutProps) {
  const {
    categories,
    months,
    includeEarlier = false,
    includeCurrent = false,
    purpose,
  } = toShareInput(values, undefined, nowMs);
  const choice = { categories, ...(months && { months }), includeEarlier, includeCurrent, purpose };
  const state = useCall('share.listLeftOut', { patient, ...choice });
  if (state.kind === 'failed') return <LoadFailure of={state} />;
  if (state.kind !== 'ready') return <p class="soft small">{t('sharing.left-out.checking')}</p>;
  const { lines, complete } = state.value;
  if (lines.length === 0 && complete) return null;
  const groups = Map.groupBy(lines, ({ section, needs }) => `${section} ${needs.length > 0}`);
  return (
    <Notice tone="wait" title={t('sharing.left-out')}>
      {[...groups].map(([key, same]) => (
        <Section key={key} lines={same} {...{ values, set, nowMs }} />
      ))}
      {complete ? null : <p>{t('sharing.left-out.partial')}</p>}
    </Notice>
  );
}

function Section({ lines, values, set, nowMs }: Omit<LeftOutProps, 'patient'> & { lines: LeftOutLine[] }) {
  const needs = lines.flatMap((line) => line.needs);
  const wider = including(values, needs, nowMs);
  const offer = listText(changeTexts(values, wider), ' · ');
  return (
    <div class="left-out">
      <strong>{lines[0] && formatPhrase({ word: `section.${lines[0].section}` })}</strong>
      <ul class="bullets">
        {lines.map(({ phrase }, i) => (
          <li key={i}>
            <Literal>{shortened(formatPhrase(phrase))}</Literal>
          </li>
        ))}
      </ul>
      {needs.length === 0 ? <span class="soft">{t('sharing.left-out.withheld')}</span> : null}
      {offer === '' ? null : (
        <Button kind="secondary" onClick={() => set(wider)}>
          {offer}
        </Button>
      )}
    </div>
  );
}

const shortened = (text: string): string =>
  text.length > LINE_LENGTH_MAX ? `${text.slice(0, LINE_LENGTH_MAX)}…` : text;

/** Says each thing that a button changes, because it shares more than the lines above it. */
function changeTexts(before: ShareValues, after: ShareValues): string[] {
  const added = after.categories.filter((name) => !before.categories.includes(name)).map(sharedCategoryName);
  const first =
    after.from === FIRST_RECORD
      ? t('sharing.left-out.first')
      : t('sharing.left-out.from', { month: monthText(after.from) });
  return [
    added.length > 0 && t('sharing.left-out.add', { names: listText(added) }),
    after.from !== before.from && first,
    after.to !== before.to && t('sharing.left-out.to', { month: monthText(after.to) }),
    after.withUndated !== before.withUndated && t('sharing.left-out.undated'),
    after.includeCurrent !== before.includeCurrent && t('sharing.left-out.current'),
  ].filter((text) => text !== false);
}
