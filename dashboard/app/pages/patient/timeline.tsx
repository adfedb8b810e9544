import '../record/record.css';
import { useState } from 'preact/hooks';
import { Button, Link, Page as Frame, TextField } from '../../design/index.ts';
import { query } from '../../router/location.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../words/translate.ts';
import { CategoryField } from '../parts/category-field.tsx';
import { Newest, useLongReading } from '../parts/newest.tsx';
import { Ready } from '../parts/ready.tsx';
import { ChartBanner, Lines, LISTED } from '../record/lines.tsx';

export function Page() {
  const [count, setCount] = useState(LISTED);
  const [category, setCategory] = useState(new URLSearchParams(query.value).get('category') ?? '');
  const [typed, setTyped] = useState('');
  const [keywords, setKeywords] = useState<string[]>([]);
  const list = { categories: category === '' ? [] : [category], keywords };
  const state = useCall('record.list', { patient: '', count, ...list });
  const isLong = useLongReading(state);
  const search = (event: SubmitEvent): void => {
    event.preventDefault();
    setKeywords(typed.trim() === '' ? [] : [typed.trim()]);
  };
  const add = (
    <Link to="/patient/add" kind="secondary">
      {t('patient.home.add')}
    </Link>
  );
  return (
    <Frame title={t('patient.records.title')} lead={t('patient.records.lead')} isWide actions={add}>
      <form class="filter" role="search" onSubmit={search}>
        <CategoryField value={category} onChange={setCategory} />
        <TextField
          name="words"
          label={t('record.list.search')}
          hint={t('record.list.search.hint')}
          type="search"
          value={typed}
          onInput={setTyped}
        />
        <Button type="submit" kind="secondary">
          {t('record.list.search.action')}
        </Button>
      </form>
      <Ready state={state}>
        {(chart) => (
          <>
            <ChartBanner chart={chart} />
            <Lines chart={chart} base="/patient" onEarlier={() => setCount(chart.lines.length + LISTED)} />
          </>
        )}
      </Ready>
      {isLong ? <Newest input={{ patient: '', count: LISTED, ...list }} base="/patient" /> : null}
    </Frame>
  );
}
