/**
 * Lists the results and reports that may need a review, but are on no worklist, for each patient in a doctor's care. It
 * lists too much rather than too little, and changes nothing. The patients see that she has opened their records.
 * Run: `node missed-results.ts <since, as 2026-10-01> <node> <genesis file> <account> <passphrase file> [members]`.
 * With a second factor, give a keystore, whose name ends in `.keystore`, in place of the account.
 */
import { readFileSync } from 'node:fs';
import { connect, derivePersonKeys, nobleBackend, resourceRecord, toHex, unwrapRoot } from 'phr-mesh';
import type { ChartEntry, PhrClient, Resource } from 'phr-mesh';

const WORDS = ['conclusion', 'conclusionCode', 'presentedForm', 'valueString', 'valueCodeableConcept'];

/** Yields a line for each entry that was stored since `sinceMs`, and for each chart that could not be checked. */
export async function* missedResults(doctor: PhrClient, sinceMs: number): AsyncGenerator<string> {
  const assigned = (await doctor.care.patients(doctor.keys.id)).filter(({ hasKeys }) => hasKeys);
  const teams = await Promise.all(
    (await doctor.teams.mine()).map(({ id }) => doctor.carePeriods.patients(id)),
  );
  const patients = new Map([...assigned, ...teams.flat()].map(({ patient }) => [toHex(patient), patient]));
  for (const [number, patient] of patients) {
    try {
      for (const { id, resource, timeMs } of await unlisted(doctor, patient, sinceMs)) {
        const reason = resource && reasonToRead(resource);
        const stored = new Date(timeMs).toISOString().slice(0, 10);
        if (reason) yield `${stored}  ${reason}  /doctor/patients/${number}/records/${toHex(id)}`;
      }
    } catch (error) {
      yield `NOT CHECKED  /doctor/patients/${number}  ${String(error)}`;
    }
  }
}

/** The results and reports that are not on the worklist, and that nobody has acknowledged. */
async function unlisted(doctor: PhrClient, patient: Uint8Array, sinceMs: number): Promise<ChartEntry[]> {
  const review = await doctor.alerts.toReview({ patient });
  const { alerts } = await doctor.alerts.list({ patient });
  const listed = new Set(
    [review, ...alerts].flatMap(({ hits }) => hits.map(({ recordId }) => toHex(recordId))),
  );
  const categories = ['laboratory', 'imaging', 'procedure', 'document', 'other'] as const;
  const found: ChartEntry[] = [];
  for (const type of ['Observation', 'DiagnosticReport']) {
    const { entries, complete } = await doctor.chart({ patient }).search({ type, categories });
    if (!complete) throw new Error('Some entries could not be read.');
    found.push(...entries.filter(({ id, timeMs }) => timeMs >= sinceMs && !listed.has(toHex(id))));
  }
  const acknowledgements = await doctor.alerts.acknowledgements(found.map(({ id }) => id));
  return found.filter((_, i) => acknowledgements[i] === null);
}

function reasonToRead(resource: Resource): string | undefined {
  const { category, keywords } = resourceRecord(resource);
  if (keywords.includes('flag:abnormal')) return 'abnormal';
  const isPanel = category === 'laboratory' && 'result' in resource;
  if (!isPanel && WORDS.some((name) => name in resource)) return 'in words';
  // Laboratories write a limit such as 999 where they have none.
  return /99\b/.test(JSON.stringify(resource['referenceRange'] ?? '')) ? 'check its range' : undefined;
}

if (process.argv[1] === import.meta.filename) {
  const [since = '', node = '', genesisFile = '', name = '', passphraseFile = '', members] =
    process.argv.slice(2);
  if (Number.isNaN(Date.parse(since)) || passphraseFile === '') {
    console.error(
      'Give a date such as 2026-10-01, the node, the genesis file, the account and its passphrase file.',
    );
    process.exit(2);
  }
  const [passphrase = ''] = new TextDecoder().decode(readFileSync(passphraseFile)).split(/\r?\n/);
  const root = name.endsWith('.keystore') && (await unwrapRoot({ wrapped: readFileSync(name), passphrase }));
  const doctor = await connect({
    node,
    genesis: readFileSync(genesisFile),
    ...(root
      ? { keys: derivePersonKeys(nobleBackend, root) }
      : { unlock: { kind: 'passphrase', name, passphrase } }),
    members, // needed once institutions have joined or left: see docs/SDK.md
  });
  let count = 0;
  for await (const line of missedResults(doctor, Date.parse(since))) console.log(`${++count}. ${line}`);
  if (count === 0) console.log('Found none.');
}
