import { useMemo, useRef, useState } from 'preact/hooks';
import { replyIn, withAnswer, type ImportAnswers, type ImportOverview } from '#client/clinical';
import { useCheck } from '../../../state/use-check.ts';
import type { ImportPreviewInput } from '../../../worker/patient/import.ts';
import type { Asked } from './question-field.tsx';

/**
 * The answers in the form of questions, before they are submitted. The file is read again whenever its layout changes,
 * so the form always has the questions that follow from it.
 */
export function useDraftAnswers(input: ImportPreviewInput, overview: ImportOverview) {
  const given = input.answers ?? {};
  const [layout, setLayout] = useState(layoutOf(given));
  const [replies, setReplies] = useState<ReadonlyMap<string, string>>(new Map());
  const { form, isRunning, error } = useLayoutPreview(input, overview, layout);

  // A proposal counts once the user has seen it and gone on. Whose readings these are is never proposed.
  const proposed = form.questions.reduce(
    (answers, one) =>
      isAboutLayout(one) &&
      one.proposed !== undefined &&
      !one.mayNamePerson &&
      replyIn(answers, one) === undefined
        ? withAnswer(answers, one, one.proposed)
        : answers,
    layout,
  );
  // An answered line keeps its field, in its place and with its choices.
  const lines = useRef(
    new Map(Object.keys(layout.lines ?? {}).map((key): [string, Asked] => [key, { answer: 'lines', key }])),
  ).current;
  for (const one of form.questions) if (one.answer === 'lines') lines.set(one.key, one);
  const all: Asked[] = [
    ...(layout.encoding === undefined ? [] : [{ answer: 'encoding', key: '' } as const]),
    ...[...lines.values()].filter(
      (one) => form.questions.some(({ key }) => key === one.key) || replyIn(layout, one),
    ),
    ...form.questions,
    // Some questions arise only from other answers, as rows in the future do from a year.
    ...(JSON.stringify(layout) === JSON.stringify(layoutOf(given)) ? overview.questions : []),
  ];
  const asked = [
    ...new Map(
      all.filter(({ answer }) => answer !== 'columns' && answer !== 'people').map((one) => [idOf(one), one]),
    ).values(),
  ];
  const replyTo = (one: Asked): string | undefined =>
    isAboutLayout(one)
      ? replyIn(proposed, one)
      : (replies.get(idOf(one)) ??
        replyIn(given, one) ??
        (one.answer === 'zone' ? Intl.DateTimeFormat().resolvedOptions().timeZone : one.proposed));
  const reply = (one: Asked, text: string): void => {
    // Another encoding gives other headings.
    if (isAboutLayout(one)) setLayout(withAnswer(one.answer === 'encoding' ? {} : proposed, one, text));
    else setReplies(new Map(replies).set(idOf(one), text));
  };
  const answers = asked.reduce(
    (before, one) => {
      const text = replyTo(one);
      return text === undefined ? before : withAnswer(before, one, text);
    },
    { ...given, ...layoutOf(proposed) },
  );
  return { form, isRunning, error, asked, replyTo, reply, answers };
}

/** The answers on which the other questions depend. */
const layoutOf = ({ encoding, columns, lines }: ImportAnswers): ImportAnswers => ({
  ...(encoding && { encoding }),
  ...(columns && { columns }),
  ...(lines && { lines }),
});

const isAboutLayout = ({ answer }: Asked): boolean => ['encoding', 'columns', 'lines'].includes(answer);
export const idOf = ({ answer, key }: Asked): string =>
  answer === 'lines' || answer === 'units' ? `${answer} ${key}` : answer;

/** The file as it reads with this layout and no other answer, so that the answered questions are listed too. */
function useLayoutPreview(input: ImportPreviewInput, overview: ImportOverview, layout: ImportAnswers) {
  const text = JSON.stringify(layout);
  const isKnown = text === JSON.stringify(input.answers);
  const check = useCheck(
    'patient.previewImport',
    useMemo(() => (isKnown ? undefined : { ...input, answers: layout }), [text]),
  );
  const latest = useRef(overview);
  latest.current = isKnown ? overview : (check.answer ?? latest.current);
  return { form: latest.current, isRunning: check.isRunning, error: check.error };
}
