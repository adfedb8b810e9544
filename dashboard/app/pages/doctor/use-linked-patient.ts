import { useEffect, useState } from 'preact/hooks';
import { currentQuery } from '../../router/location.ts';
import { tabDrafts } from '../../state/unsaved-drafts.ts';

/** The patient whom a form is about. It starts with `?patient=`, and follows the link to another patient's draft. */
export function useLinkedPatient(): [string, (patient: string) => void] {
  const linked = new URLSearchParams(currentQuery.value).get('patient') ?? '';
  const [patient, setPatient] = useState(linked);
  const wanted = tabDrafts.wanted.value;
  useEffect(() => {
    if (wanted?.patient === linked) setPatient(linked);
  }, [wanted, linked]);
  return [patient, setPatient];
}
