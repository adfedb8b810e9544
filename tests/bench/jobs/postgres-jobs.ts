/** The same jobs in plaintext, over open connections: `jsonb`, an index on keywords, and an audit row for each read. */
import { randomUUID } from 'node:crypto';
import type { UploadRecord } from 'phr-mesh';
import type { Job, Measure } from './meter.ts';
import type { PostgresCluster } from './postgres-cluster.ts';
import { CATEGORIES, history, sharedPart, type Sizes } from './workload.ts';

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS records (
    id bigserial PRIMARY KEY, patient uuid, category text, month text, keywords text[], resource jsonb);
  CREATE INDEX IF NOT EXISTS by_patient ON records (patient, category, month);
  CREATE INDEX IF NOT EXISTS by_keyword ON records USING gin (keywords);
  CREATE TABLE IF NOT EXISTS audit (at timestamptz DEFAULT now(), patient uuid, records bigint[])`;
/** Rows per insert: as many records as one anchor holds. */
const INSERT_ROWS = 64;

export async function runPostgresJobs(
  { primary, standby, traffic }: PostgresCluster,
  jobs: readonly Job[],
  sizes: Sizes,
  measure: Measure,
): Promise<void> {
  await primary.query(SCHEMA);
  const decoder = new TextDecoder();
  const insert = async (patient: string, all: readonly UploadRecord[], batch: number): Promise<void> => {
    for (let at = 0; at < all.length; at += batch) {
      const rows = all
        .slice(at, at + batch)
        .map(({ category, month, keywords, resource }) => [
          patient,
          category,
          month,
          keywords,
          decoder.decode(resource),
        ]);
      const places = rows.map((row, i) => `(${row.map((_, k) => `$${i * row.length + k + 1}`).join()})`);
      const text = `INSERT INTO records (patient, category, month, keywords, resource) VALUES ${places.join()}`;
      await traffic.count('INSERT', () => primary.query(text, rows.flat()));
    }
  };
  if (jobs.includes('write')) {
    const singles = history(sizes.writes);
    await measure('write', singles.length, () => insert(randomUUID(), singles, 1));
  }
  if (jobs.every((job) => job === 'write')) return;
  const [patient, records] = [randomUUID(), history(sizes.records)];
  await measure('import', records.length, () => insert(patient, records, INSERT_ROWS));
  const { months, granted } = sharedPart(records, sizes.shared);
  const reads = [
    ['open', primary, records.length, [CATEGORIES, null]],
    ['open-remote', standby, records.length, [CATEGORIES, null]],
    ['delegate', standby, granted.length, [['vital-signs'], months]],
  ] as const;
  for (const [job, server, count, filter] of reads.filter(([name]) => jobs.includes(name))) {
    await measure(job, count, async () => {
      const text = `SELECT id, resource FROM records
        WHERE patient = $1 AND category = ANY($2) AND ($3::text[] IS NULL OR month = ANY($3))`;
      const { rows } = await traffic.count('SELECT', () => server.query(text, [patient, ...filter]));
      if (rows.length !== count) throw new Error(`PostgreSQL returned ${rows.length} of ${count} records`);
      const ids = rows.map((row) => row['id']);
      await traffic.count('INSERT', () =>
        primary.query('INSERT INTO audit (patient, records) VALUES ($1, $2)', [patient, ids]),
      );
    });
  }
}
