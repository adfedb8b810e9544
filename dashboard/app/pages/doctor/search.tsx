import '../record/record.css';
import { useEffect, useState } from 'preact/hooks';
import {
  Button,
  Empty,
  ErrorSummary,
  Failure,
  Link,
  Notice,
  Page as Frame,
  Progress,
  ProofLine,
  TextField,
} from '../../design/index.ts';
import type { Problem } from '../../design/index.ts';
import { query } from '../../router/location.ts';
import type { PageProps } from '../../router/routes.ts';
import { useAction } from '../../state/use-action.ts';
import type { Chart } from '../../worker/record/lines.ts';
import { t } from '../../words/translate.ts';
import { CategoryField } from '../parts/category-field.tsx';
import { Whose } from '../parts/whose.tsx';
import { ChartBanner, Lines, LISTED } from '../record/lines.tsx';
import { NotInCharge } from '../record/record-ready.tsx';
import { SearchHelp } from './search-help.tsx';

interface FoundRecords {
  chart: Chart;
  words: string;
  categories: string[];
}

/** Words over sealed records: the nodes compare keyed hashes, and prove that they left nothing out. */
export function Page({ parameters }: PageProps) {
  const patient = parameters['patient'] ?? '';
  const [found, setFound] = useState<FoundRecords>();
  return (
    <Frame title={t('doctor.search.title')} lead={t('doctor.search.lead')} isWide>
      {found === undefined ? <Whose patient={patient} /> : null}
      <SearchForm patient={patient} onFound={setFound} />
      {found === undefined ? null : <Found {...found} patient={patient} onFound={setFound} />}
      <p>
        <Link to={`/doctor/patients/${patient}`}>{t('doctor.record.back')}</Link>
      </p>
    </Frame>
  );
}

function SearchForm(props: { patient: string; onFound: (found: FoundRecords | undefined) => void }) {
  // A list that counted something leads here to see it.
  const [wanted] = useState(() => new URLSearchParams(query.value).get('words') ?? '');
  const [words, setWords] = useState(wanted);
  const [category, setCategory] = useState('');
  const [problems, setProblems] = useState<readonly Problem[]>([]);
  const search = useAction('record.list');
  const look = async (): Promise<void> => {
    setProblems(words.trim() === '' ? [{ field: 'words', text: t('doctor.search.missing') }] : []);
    if (words.trim() === '') return;
    props.onFound(undefined);
    const categories = category === '' ? [] : [category];
    const input = { patient: props.patient, keywords: [words], categories, count: LISTED };
    const chart = await search.run(input);
    props.onFound(chart === undefined ? undefined : { chart, words, categories });
  };
  useEffect(() => {
    if (wanted !== '') void look();
  }, []);
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    void look();
  };
  return (
    <>
      <form class="stack" role="search" noValidate onSubmit={submit}>
        <ErrorSummary problems={problems} />
        <div class="filter">
          <TextField
            name="words"
            label={t('doctor.search.words')}
            hint={t('doctor.search.hint')}
            type="search"
            value={words}
            onInput={setWords}
            problems={problems}
          />
          <CategoryField value={category} onChange={setCategory} />
        </div>
        {search.isRunning ? <Progress step={search.step} label={t('doctor.search.working')} /> : null}
        {search.error === undefined ? null : search.error.code === 'no-access' ? (
          <NotInCharge error={search.error} patient={props.patient} />
        ) : (
          <Failure error={search.error} />
        )}
        <div class="actions">
          <Button type="submit" isBusy={search.isRunning}>
            {t('record.list.search.action')}
          </Button>
        </div>
      </form>
      <SearchHelp />
    </>
  );
}

function Found(props: FoundRecords & { patient: string; onFound: (found: FoundRecords) => void }) {
  const { chart, words, categories, patient, onFound } = props;
  const search = useAction('record.list');
  const more = async (): Promise<void> => {
    const count = chart.lines.length + LISTED;
    const next = await search.run({ patient, keywords: [words], categories, count });
    if (next !== undefined) onFound({ ...props, chart: next });
  };
  return (
    <>
      <ChartBanner chart={chart} />
      <h2>{t('doctor.search.found', { count: chart.lines.length + chart.left, words })}</h2>
      {chart.lines.length === 0 ? (
        <>
          <Empty title={t('doctor.search.none')}>
            <p>{t('doctor.search.none.text')}</p>
          </Empty>
          <ProofLine {...chart.proof} />
        </>
      ) : (
        <Lines chart={chart} base={`/doctor/patients/${patient}`} onEarlier={() => void more()} />
      )}
      {search.error === undefined ? null : <Failure error={search.error} />}
      <Notice>
        <p>{t('doctor.search.what-nodes-saw')}</p>
      </Notice>
    </>
  );
}
