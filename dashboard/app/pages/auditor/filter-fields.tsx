import '../common/common.css';
import { useState } from 'preact/hooks';
import {
  bindFields,
  CheckboxesField,
  DateField,
  RadiosField,
  SelectField,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { networkStatus } from '../../state/network.ts';
import { t } from '../../i18n/translate.ts';
import { FILTER_GROUPS, type FilterForm } from './filter.ts';
import { dateErrors } from '../common/date-errors.ts';
import { PatientSearch } from '../common/patient-search.tsx';

/** Filters events by kind, person, institution and date. An empty filter matches everything. */
export function FilterFields(props: { form: FilterForm; onChange: (form: FilterForm) => void }) {
  const { form } = props;
  const institutions = (networkStatus.value?.validators ?? []).map(({ name }) => name).toSorted();
  const set = (part: Partial<FilterForm>): void => props.onChange({ ...form, ...part });
  const bind = bindFields(form, set);
  const [problems, setProblems] = useState<FieldError[]>([]);
  return (
    <>
      <div class="filters" role="search" onFocusOut={(event) => setProblems(dateErrors(event.currentTarget))}>
        <CheckboxesField
          name="groups"
          label={t('auditor.filter.groups')}
          values={form.groups}
          onChange={(groups) => set({ groups })}
          choices={FILTER_GROUPS.map((group) => ({ value: group, label: t(`auditor.group.${group}`) }))}
        />
        <SelectField
          name="institution"
          label={t('auditor.filter.institution')}
          value={form.institution}
          onChange={(institution) => set({ institution })}
          options={[
            { value: '', label: t('auditor.filter.all') },
            ...institutions.map((name) => ({ value: name, label: name })),
          ]}
        />
        <DateField {...bind('from')} label={t('auditor.filter.from')} problems={problems} />
        <DateField {...bind('to')} label={t('auditor.filter.to')} problems={problems} />
      </div>
      <TextField
        name="concerning"
        type="search"
        label={t('auditor.filter.concerning')}
        hint={t('auditor.filter.concerning.hint')}
        value={form.name === '' ? form.concerning : form.name}
        onInput={(concerning) => set({ concerning, name: '' })}
      />
      {form.concerning === '' ? null : (
        <RadiosField
          name="signer"
          label={t('auditor.filter.signer')}
          value={form.isSigner ? 'by' : 'any'}
          onChange={(how) => set({ isSigner: how === 'by' })}
          choices={(['any', 'by'] as const).map((value) => ({
            value,
            label: t(`auditor.filter.signer.${value}`),
          }))}
        />
      )}
      <PatientSearch onFound={({ id, name }) => set({ concerning: id, name })} />
    </>
  );
}
