/** Sends a spelled fact through each route's public entrance. */
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { zipSync } from 'fflate';

import { Options } from '#cli';
import type { ImportAnswers } from '#client/clinical';
import type { ImportReport } from '#client/sdk';
import { importFilesAs } from '../../../cli/commands/import/import-files.ts';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import { actAsPatient, changeByForm, changeBySdk, enterByForm, importers } from './chart-routes.ts';
import { isPatientAct, ROUTES, type Event, type RouteName } from './entrances.ts';
import type { Scene } from './scene.ts';
import { bulkSource, fhirServer, hl7Feed, homeGateway, type Delivery } from './servers.ts';
import type { DraftOf } from './spell.ts';
import { NUMBER_SYSTEM, SITE_ZONE, type Wording } from './wording.ts';
import { cdaText } from './writers/cda.ts';
import { appleHealthText } from './writers/device.ts';
import {
  fhirPieces,
  idOf,
  jsonText,
  patientResource,
  SUBJECT,
  xmlText,
  type FhirDraft,
  type Json,
} from './writers/fhir.ts';
import { hl7Bytes, hl7Pieces, type Hl7Draft } from './writers/hl7.ts';
import { tableBytes } from './writers/table.ts';

export interface Sending<Draft> {
  readonly scene: Scene;
  readonly event: Event;
  readonly wording: Wording;
  readonly draft: Draft;
  /** The version that the chart has, if it has one. */
  readonly stored: Wording | undefined;
}

const SOURCE = 'https://east.example/fhir';
const urlOf = ({ resourceType, id }: Json): string => `${resourceType}/${id}`;

/** The draft's resources, with this in place of the patient. */
const about = ({ main, others }: FhirDraft, subject: object): Json[] =>
  JSON.parse(JSON.stringify([main, ...others]).replaceAll(JSON.stringify(SUBJECT), JSON.stringify(subject)));

const byNumber = ({ person }: Wording): object => ({
  identifier: { system: NUMBER_SYSTEM, value: person.number },
});

/** The patient and the resources, as the source's own server holds them. */
function atSource({ draft, wording }: Sending<FhirDraft>): Json[] {
  const { person, subject, version, writtenMs } = wording;
  const patient = { id: `${subject}-${person.number}`, ...patientResource(person) };
  const meta = { versionId: String(version + 1), lastUpdated: new Date(writtenMs).toISOString() };
  return [
    patient,
    ...about(draft, { reference: urlOf(patient) }).map((one) => ({ resourceType: '', id: '', meta, ...one })),
  ];
}

/** The ids that the FHIR server gave to created resources, by the sender's address. */
const createdUrls = (): Map<string, string> => new Map();

async function request(
  scene: Scene,
  method: string,
  address: string,
  sent?: Json,
  created?: string,
): Promise<Delivery> {
  const { status, body } = await (await scene.once(fhirServer)).call(method, address, sent);
  if (status >= 300) return `refused: ${status} ${JSON.stringify(body.issue)}`;
  if (created) scene.once(createdUrls).set(created, urlOf(body));
  return 'stored';
}

/** Each resource under the id that the server knows it by. */
function atServer({ scene, draft }: Sending<FhirDraft>, subject: object): Json[] {
  const [main, ...others] = about(draft, subject);
  const url = scene.once(createdUrls).get(urlOf(main));
  // A fact that was created alone has no others at the server.
  return url
    ? [
        { ...main, id: url.split('/')[1] },
        ...others.filter(({ resourceType }) => resourceType === 'Medication'),
      ]
    : [main, ...others];
}

/** The lines of MOVING.md's nightly recipe, as whether each pull is a full one. */
const NIGHTLY_PULLS = [
  ...readFileSync(join(import.meta.dirname, '../../../docs/MOVING.md'), 'utf8').matchAll(
    /^ *phr pull from .*/gm,
  ),
].map(([line]) => line.includes('--full'));

const pullFrom = (base: string, runs: readonly boolean[]) => {
  const open = (scene: Scene) => bulkSource(scene, base);
  return async (sending: Sending<FhirDraft>): Promise<Delivery> => {
    const source = await sending.scene.once(open);
    const [patient, ...resources] = atSource(sending);
    // Each spelling of a person is a Patient of its own, so that a doubt about one does not spread.
    const id = `${patient.id}-${sending.wording.serial}`;
    source.put(`Patient/${id}`, { ...patient, id });
    for (const resource of JSON.parse(JSON.stringify(resources).replaceAll(patient.id, id)))
      source.put(
        urlOf(resource),
        sending.event === 'delete' && resource.resourceType !== 'Medication' ? undefined : resource,
      );
    let problems: string[] = [];
    for (const isFull of runs) problems = await source.pull(isFull);
    // The export has all of this Patient's records, so it needs no full pull.
    const problem = problems.find(
      (line) => new RegExp(`(${id}|${resources[0].id})\\b`).test(line) && !line.includes('needs-full-pull'),
    );
    return problem ? `refused: ${problem}` : 'stored';
  };
};

function fhirFile(sending: Sending<FhirDraft>): [name: string, content: Uint8Array] {
  const [patient, ...resources] = atSource(sending);
  const isDeletion = sending.event === 'delete';
  const file = isDeletion ? 'transaction' : sending.draft.file;
  const entry = [patient, ...resources].map((resource) => ({
    fullUrl: `${SOURCE}/${urlOf(resource)}`,
    ...(isDeletion && resource !== patient && resource.resourceType !== 'Medication'
      ? { request: { method: 'DELETE', url: urlOf(resource) } }
      : { resource, request: file === 'transaction' ? { method: 'PUT', url: urlOf(resource) } : undefined }),
  }));
  const bundle = {
    resourceType: 'Bundle',
    type: file === 'searchset' || file === 'transaction' ? file : 'collection',
    entry,
  };
  if (file === 'xml') return ['export.xml', Buffer.from(xmlText(bundle))];
  if (file === 'zip')
    return ['export.zip', zipSync({ 'records/export.json': Buffer.from(jsonText(bundle)) })];
  if (file !== 'ndjson') return ['export.json', Buffer.from(jsonText(bundle))];
  const lines = [patient, ...resources].map((one) =>
    jsonText({ ...one, meta: { ...one.meta, source: `${SOURCE}/${urlOf(one)}` } }),
  );
  return ['export.ndjson', Buffer.from(lines.join('\n'))];
}

function deliveryOf({ stored, alreadyPresent, withdrawn, skipped }: ImportReport): Delivery {
  return stored + alreadyPresent + withdrawn > 0 || skipped.length === 0
    ? 'stored'
    : `refused: ${JSON.stringify(skipped)}`;
}

async function importFile(
  { scene, wording }: Sending<unknown>,
  name: string,
  content: Uint8Array | string,
  answers: ImportAnswers = {},
): Promise<Delivery> {
  const file = new File([content as BlobPart], name);
  const chart = scene.session(wording.author).client.chart({ patient: scene.world.patient });
  scene.once(importers).set(wording.serial, chart);
  return deliveryOf(await chart.import(file, { zone: SITE_ZONE, ...answers }));
}

/** Runs `phr import` without a terminal, as the manual's nightly script does. */
async function importByScript(sending: Sending<FhirDraft>): Promise<Delivery> {
  const { folder: cwd, patient } = sending.scene;
  const [name, content] = fhirFile(sending);
  writeFileSync(join(cwd, name), content);
  let said = '';
  const say = (text: string): void => void (said += text);
  const io = { out: say, err: say, cwd, signal: new AbortController().signal };
  const args = { options: new Options({ patient }, cwd), positionals: [name], io };
  const client = sending.scene.client('doctor');
  const exit = await importFilesAs(args as never, client, await listImportInputs(cwd, [name]), {
    zone: SITE_ZONE,
  });
  return exit === 0 ? 'stored' : `refused: ${said}`;
}

const SENDERS: { [Route in RouteName]: (sending: Sending<DraftOf<Route>>) => Promise<Delivery> } = {
  hl7: async ({ scene, draft }) => (await scene.once(hl7Feed))(hl7Bytes(draft)),

  async 'fhir-create'({ scene, draft, wording }) {
    const [{ id: _id, ...resource }] = about(draft, byNumber(wording));
    return await request(scene, 'POST', resource.resourceType, resource, urlOf(draft.main));
  },

  async 'fhir-update'(sending) {
    const { scene, event, wording } = sending;
    const subject =
      wording.person.number === scene.person.number
        ? { reference: `Patient/${scene.patient}` }
        : byNumber(wording);
    const resources = atServer(sending, subject).toSorted(
      (a, b) => Number(b.resourceType === 'Medication') - Number(a.resourceType === 'Medication'),
    );
    for (const resource of resources) {
      const isDeleted = event === 'delete' && resource.resourceType !== 'Medication';
      const delivery = await request(
        scene,
        isDeleted ? 'DELETE' : 'PUT',
        urlOf(resource),
        isDeleted ? undefined : resource,
      );
      if (delivery !== 'stored') return delivery;
    }
    return 'stored';
  },

  async 'fhir-transaction'(sending) {
    const { scene, event, wording } = sending;
    const fullUrl = `urn:uuid:${idOf(wording, 99)}`;
    const ifNoneExist = `identifier=${NUMBER_SYSTEM}|${wording.person.number}`;
    const entry = [
      {
        fullUrl,
        resource: patientResource(wording.person),
        request: { method: 'POST', url: 'Patient', ifNoneExist },
      },
      ...atServer(sending, { reference: fullUrl }).map((resource) =>
        event === 'delete' && resource.resourceType !== 'Medication'
          ? { request: { method: 'DELETE', url: urlOf(resource) } }
          : { resource, request: { method: 'PUT', url: urlOf(resource) } },
      ),
    ];
    return await request(scene, 'POST', '', { resourceType: 'Bundle', type: 'transaction', entry });
  },

  async 'fhir-message'({ scene, draft, wording }) {
    const patient = { id: idOf(wording, 99), ...patientResource(wording.person) };
    const header = {
      resourceType: 'MessageHeader',
      id: idOf(wording, 50 + wording.version),
      eventCoding: { system: 'http://terminology.hl7.org/CodeSystem/v2-0003', code: 'R01' },
      source: { endpoint: SOURCE },
    };
    const entry = [header, patient, ...about(draft, { reference: urlOf(patient) })].map((resource) => ({
      fullUrl: `${SOURCE}/${urlOf(resource)}`,
      resource,
    }));
    return await request(scene, 'POST', '$process-message', {
      resourceType: 'Bundle',
      type: 'message',
      entry,
    });
  },

  pull: pullFrom('https://north.example/fhir', [false]),
  'nightly-pull': pullFrom('https://former.example/fhir', NIGHTLY_PULLS),
  'fhir-file': (sending) => importFile(sending, ...fhirFile(sending)),
  'nightly-import': importByScript,
  'hl7-file': (sending) => importFile(sending, 'messages.hl7', hl7Bytes(sending.draft)),
  'cda-file': (sending) => importFile(sending, 'summary.xml', cdaText(sending.draft, sending.wording)),
  'app-file': (sending) => importFile(sending, 'export.xml', appleHealthText(sending.draft)),

  table(sending) {
    const { file, dateOrder, lines = {}, hasDecimalPoint } = sending.draft;
    const answers = {
      ...(dateOrder && { dateOrder }),
      lines,
      decimalMark: hasDecimalPoint ? '.' : ',',
    } as const;
    return importFile(sending, `download.${file}`, tableBytes(sending.draft), answers);
  },

  // Each fact has a device of its own, whose counter is then always 1.
  gateway: async ({ scene, draft, wording }) =>
    (await scene.once(homeGateway))(`device-${wording.serial}`, { n: 1, ...draft.reading }),

  async sdk(sending) {
    const { scene, event, draft, wording } = sending;
    const { chart, client } = scene.session(wording.author);
    const resource = JSON.parse(jsonText(about(draft, { reference: `Patient/${scene.patient}` })[0]));
    if (event !== 'new' && event !== 'copy') await changeBySdk(sending, resource);
    else if (wording.topic.kind === 'message') await client.messages.send(chart, { text: wording.value });
    // Pieces refer to each other by ids, which must differ from those of a copy by another route.
    else if (draft.isPiece)
      await chart.create(JSON.parse(JSON.stringify(resource).replaceAll('5f0c1d2e-', '6f0c1d2e-')));
    else await chart.create({ ...resource, id: randomUUID() });
    return 'stored';
  },

  async form(sending) {
    await (sending.event === 'new' || sending.event === 'copy' ? enterByForm : changeByForm)(sending);
    return 'stored';
  },
};

/** What is sent in each call. A change in the chart is one call, however the fact arrived. */
function piecesOf(route: RouteName, { event, draft }: Sending<unknown>): unknown[] {
  const { format, source } = ROUTES[route];
  if (source === 'chart' && event !== 'new' && event !== 'copy') return [draft];
  if (format === 'fhir') return fhirPieces(draft as FhirDraft);
  return format === 'hl7' ? hl7Pieces(draft as Hl7Draft) : [draft];
}

/** Any error but a refusal is a crash, and is thrown. */
export async function send(route: RouteName, sending: Sending<unknown>): Promise<Delivery> {
  try {
    if (isPatientAct(sending.event)) return await actAsPatient(sending);
    for (const draft of piecesOf(route, sending)) {
      const delivery = await SENDERS[route]({ ...sending, draft } as Sending<never>);
      if (delivery !== 'stored') return delivery;
    }
    return 'stored';
  } catch (error) {
    if (!/^(Client|Records|Usage)Error$/.test((error as Error).name)) throw error;
    return `refused: ${(error as Error).message}`;
  }
}
