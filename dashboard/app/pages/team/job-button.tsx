import { useState } from 'preact/hooks';
import type { TeamJob } from '#consensus/ledger';
import { Button, Dialog, fieldErrorIf, RadiosField, type FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { shortId } from '../common/person-name.tsx';

const JOBS: readonly TeamJob[] = ['clinician', 'receptionist', 'program'];

interface JobProps {
  team: string;
  /** `job` is absent for somebody who is about to be added. */
  person: { id: string; name: string; job?: TeamJob | null };
  onDone: () => void;
}

/**
 * Lets a lead add a member of staff with a job, or change a member's job. Nothing is preselected for a member
 * who has no job yet.
 */
export function JobButton(props: JobProps) {
  const [isOpen, setOpen] = useState(false);
  const { name, job } = props.person;
  const text = t(job === undefined ? 'team.add' : job === null ? 'team.job.choose' : 'team.job.change');
  return (
    <>
      <Button kind="secondary" label={`${text}: ${name}`} onClick={() => setOpen(true)}>
        {text}
      </Button>
      {isOpen ? <JobDialog {...props} title={text} onClose={() => setOpen(false)} /> : null}
    </>
  );
}

function JobDialog({
  team,
  person,
  title,
  onClose,
  onDone,
}: JobProps & { title: string; onClose: () => void }) {
  const save = useAction('team.addMember');
  const [chosen, setChosen] = useState<string>(person.job ?? '');
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  // The call was refused with a warning about key loss. Repeating it confirms the warning.
  const allowKeyLoss = save.error?.reason === 'last-key-holder';
  const action = person.job === undefined ? title : t('team.job.save');
  const submit = async (): Promise<void> => {
    const job = JOBS.find((one) => one === chosen);
    setProblems(fieldErrorIf(job === undefined, 'job', t('team.job.missing')));
    if (job === undefined || (await save.run({ team, person: person.id, job, allowKeyLoss })) === undefined)
      return;
    onClose();
    onDone();
  };
  return (
    <Dialog isOpen title={title} onClose={onClose} closeLabel={t('design.cancel')}>
      {person.job === undefined ? <p>{t('team.job.check', { number: shortId(person.id) })}</p> : null}
      <RadiosField
        name="job"
        label={t('team.job.question', { name: person.name })}
        value={chosen}
        onChange={setChosen}
        problems={problems}
        choices={JOBS.map((job) => ({
          value: job,
          label: t(`team.job.${job}`),
          hint: t(`team.job.${job}.text`),
        }))}
      />
      <ActionStatus of={save} working={t('design.commit.waiting')} />
      <Button isBusy={save.isRunning} onClick={() => void submit()}>
        {allowKeyLoss ? t('design.anyway') : action}
      </Button>
    </Dialog>
  );
}
