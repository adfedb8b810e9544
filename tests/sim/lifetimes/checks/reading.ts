/**
 * Checks that a reader finds everything that she is entitled to through the SDK, that she finds nothing else,
 * and that all reads are audited.
 */
import { equalBytes, toHex } from '#crypto';
import { readAudit, readAuditCount, readCheckpoint } from '#consensus/ledger';
import type { ChartTarget, PhrClient } from '#client/sdk';
import { NETWORK_START_MS } from '../../../unit/sdk/support/fake-network.ts';
import { CAST } from '../cast.ts';
import { CATEGORY_OF, FIRST_DOSE, monthOf, resourceOf, tokensIn, TREATING_CATEGORIES } from '../entries.ts';
import type { Entry, Model, Scope, Share } from '../model.ts';
import { DAY_MS, unlessRefused, type World } from '../world.ts';
import { checkAccessList } from './access-list.ts';
import { must, mustWork } from './failure.ts';
import { checkListsAfterErasure } from './lists.ts';

interface Reader {
  readonly world: World;
  readonly model: Model;
  readonly name: string;
  readonly client: PhrClient;
  readonly isOnNewDevice: boolean;
}

interface Found {
  readonly tokens: readonly string[];
  readonly complete: boolean;
  readonly gap?: string;
}

export const monthOfDay = (day: number): string => monthOf(NETWORK_START_MS + day * DAY_MS);

export async function checkPerson(world: World, model: Model, name: string, device: string): Promise<void> {
  const isOnNewDevice = device === 'new';
  const client = await (isOnNewDevice ? world.fresh(name) : world.as(name));
  const reader = { world, model, name, client, isOnNewDevice };
  const scope = model.scopeOf(name);
  if (model.isMerging) return await checkMergeGap(reader);
  await (scope ? checkRecord(reader, scope) : checkOutsider(reader));
  for (const team of model.teams.keys())
    if (model.rules >= 5 && model.jobOf(name, team)) await checkRoster(reader, team);
  if (model.patient === 'erased' && model.rules >= 5) await checkDuplicatesAreErased(reader);
  if (model.patient === 'erased' && name !== 'pat' && model.isActive(name))
    await checkListsAfterErasure(world, client, CAST[name]!.role);
  const share = model.shares.get(name);
  if (share) await checkShare(reader, share);
  if (share && !scope) await checkWritingThroughShare(reader);
  if (model.emergencyDoctor === name && model.isActive(name) && model.isLiving) await checkEmergency(reader);
  const standsIn = model.patient === 'card-only' && model.isHomeDoctor(name);
  if (model.isLiving && (model.isHerSide(name) || standsIn)) await checkAccessList(world, model, client);
}

/**
 * Checks that `found` has all of `promised` and nothing beyond `allowed`. A result marked complete must have
 * all of `allowed`.
 */
function compare(what: string, found: Found, allowed: readonly Entry[], promised = allowed): void {
  const extra = found.tokens.filter((token) => !allowed.some((entry) => entry.token === token));
  must(extra.length === 0, `${what} shows too much`, extra.join());
  const missing = (entries: readonly Entry[]): string =>
    entries.flatMap(({ token }) => (found.tokens.includes(token) ? [] : token)).join();
  must(!found.complete || !missing(allowed), `${what} misses entries and says "complete"`, missing(allowed));
  must(!missing(promised), `${what} misses entries`, `${missing(promised)} (${found.gap})`);
}

/** Like `compare`, for a summary, which may leave out the medicines that were stopped. */
function compareSummary(what: string, found: Found, allowed: readonly Entry[], promised = allowed): void {
  const stopped = allowed.flatMap(({ token, isStopped }) => (isStopped ? token : []));
  compare(what, { ...found, tokens: [...found.tokens, ...stopped] }, allowed, promised);
}

/** Checks that the list of current medicines has each one's newest dose, and none that was stopped. */
async function checkMedicines({ model, client }: Reader, target: ChartTarget): Promise<void> {
  const medicines = model.currentEntries.filter(({ kind }) => kind === 'medicine');
  if (medicines.length === 0) return;
  const { sections } = await mustWork(client.chart(target).keyInformation(), 'the medicines do not open');
  const current = sections.filter(({ id }) => id !== 'drugs-ended').flatMap(({ lines }) => lines);
  for (const { token, isStopped, dose = FIRST_DOSE } of medicines) {
    const line = current.find((one) => tokensIn(one).includes(token));
    if (isStopped) must(!line, 'a stopped medicine is current', token);
    else must(line?.includes(dose), 'a medicine lacks its newest dose', `${token}: ${line}`);
  }
}

/** Runs a search, and checks that each record that it returns has an audit line naming the reader. */
async function auditedSearch({ world, name, client }: Reader, query: object, alsoLogged?: string) {
  const get = (key: Uint8Array) => world.network.state.get(key);
  const first = readAuditCount(get, world.patient);
  const found = await world.read(client, query);
  if ((name === 'pat' && 'patient' in query) || found.hits.length === 0) return found;
  const lines = Array.from({ length: readAuditCount(get, world.patient) - first }, (_, i) =>
    readAudit(get, world.patient, first + i)!,
  ).filter(({ actor }) => equalBytes(actor, client.keys.id));
  const logged = new Set(lines.flatMap(({ records }) => records.map((id) => toHex(id))));
  must(
    found.hits.every(({ recordId }) => logged.has(toHex(recordId))),
    'a reading has no audit line',
  );
  must(!alsoLogged || lines.some(({ kind }) => kind === alsoLogged), `a reading has no ${alsoLogged} line`);
  return found;
}

/**
 * The months to search. Without them, a reader who lacks some keys tries every month since 1900, which would
 * dominate the run time.
 */
const monthsOf = ({ entries }: Model): string[] => [
  ...new Set(['all', ...entries.map(({ day }) => monthOfDay(day))]),
];

async function checkRecord(reader: Reader, scope: Scope): Promise<void> {
  const { world, model, name } = reader;
  const query = { patient: world.patient, ...(scope === 'summary' && { months: monthsOf(model) }) };
  // A reader who was never given a personal box gets the keys from the nodes, which log the request
  // themselves.
  const asksNodes = reader.isOnNewDevice && name !== 'pat' && !model.everAppointed.has(name);
  const search = auditedSearch(reader, query, asksNodes ? 'key.request' : undefined);
  const what = `the ${scope} record`;
  if (model.isBehind(name)) {
    const found = await unlessRefused(search);
    if (found) compare(what, found, model.entriesWithin(scope), []);
    return;
  }
  const found = await mustWork(search, `${what} does not open`);
  compare(what, found, model.entriesWithin(scope));
  must(found.complete === (scope === 'full'), `${what} says complete=${found.complete}`, found.gap);
  // Reading the key information rewrites a summary that is behind, so the one that was found is judged first.
  const summaries = found.resources.filter(({ resourceType }) => resourceType === 'Bundle');
  // Two writers who race may each write a first summary. Only the newest is kept up to date, and shown.
  const newestMs = Math.max(...summaries.map(({ timestamp }) => Date.parse(timestamp)));
  const newest = summaries.filter(({ timestamp }) => !(Date.parse(timestamp) < newestMs));
  if (scope === 'full') await checkSummary(reader, tokensIn(newest));
  await checkMedicines(reader, { patient: world.patient });
  if (scope === 'summary') return;
  await checkKeyInformation(reader);
  await checkAlerts(reader);
  await checkNewestFile(reader);
}

async function checkSummary({ world, model, client }: Reader, tokens: string[]): Promise<void> {
  const status = await mustWork(client.emergencies.summaryStatus(world.patient), 'the summary has no status');
  must((status === 'off') === (model.emergencyAccess === 'off'), 'emergency access is not as chosen', status);
  if (status === 'current' || status === 'devices')
    compareSummary('the summary', { tokens, complete: true }, model.entriesWithin('summary'));
  else must(status === 'off' || model.summaryMayLag || model.rules < 4, `the summary is ${status}`);
}

async function checkKeyInformation({ world, model, client }: Reader): Promise<void> {
  const { patient, network } = world;
  if (readCheckpoint((key) => network.state.get(key), patient) === undefined) return;
  const reading = client.chart({ patient }).keyInformation();
  const { sections, complete } = await mustWork(reading, 'the key information does not open');
  const tokens = tokensIn(sections.map(({ lines }) => lines));
  compareSummary('the key information', { tokens, complete }, model.entriesWithin('summary'));
}

async function checkAlerts({ world, model, client }: Reader): Promise<void> {
  const urgent = model.entries.filter(({ kind }) => kind === 'urgent');
  if (urgent.length === 0) return;
  const { alerts } = await mustWork(client.alerts.list({ patient: world.patient }), 'the alerts do not open');
  const listed = new Set(alerts.flatMap(({ hits }) => hits.map(({ recordId }) => toHex(recordId))));
  for (const { token, isGone, isAcknowledged } of urgent) {
    const isListed = listed.has(toHex(world.written.get(token)!.recordId));
    must(
      isListed === !(isGone || isAcknowledged),
      `an alert is ${isListed ? 'still open' : 'missing'}`,
      token,
    );
  }
}

async function checkNewestFile({ world, model, client }: Reader): Promise<void> {
  const entry = model.currentEntries.findLast(({ kind }) => kind === 'file');
  if (!entry) return;
  const { file } = world.written.get(entry.token)!;
  const target = { patient: world.patient, file, category: 'document', month: monthOfDay(entry.day) };
  const stored = await mustWork(client.files.open(target), 'a file does not open');
  const reading = Array.fromAsync(stored.pieces(), (piece) => new TextDecoder().decode(piece));
  must(
    (await mustWork(reading, 'a file does not open')).join('') === entry.token,
    'a file has other contents',
  );
}

async function checkOutsider({ world, model, name, client, isOnNewDevice }: Reader): Promise<void> {
  const found = await unlessRefused(world.read(client, { patient: world.patient, months: monthsOf(model) }));
  must(!found?.tokens.length, 'an outsider reads', found?.tokens.join());
  // The ledger accepts writes from an appointee who is waiting for the keys, and from whoever enrolled the
  // patient within the hour.
  if (isOnNewDevice || name === 'pat' || name === model.enrolledBy || model.roleOf(name)) return;
  must(!(await unlessRefused(world.write(client, 'allergy', 'zqforbidden'))), 'an outsider writes');
}

/**
 * Checks that a team's roster lists the patient exactly while the team cares for her, possibly without her
 * name.
 */
async function checkRoster({ world, model, client }: Reader, team: string): Promise<void> {
  const { entries, missing } = await mustWork(
    client.roster.list(await world.team(team)),
    'a roster does not open',
  );
  const isListed = [...entries, ...missing].some(({ patient }) => equalBytes(patient, world.patient));
  const isInCare = model.isLiving && model.periodOf(team) !== undefined;
  must(isListed === isInCare, `a roster ${isListed ? 'still has' : 'lacks'} the patient`, team);
}

/** Checks that no view says "complete" while a closed duplicate has uncopied entries. */
async function checkMergeGap({ world, model, name, client }: Reader): Promise<void> {
  if (!model.merge!.isLinked) return;
  const [{ patient }, grant, emergency] = [world, world.grants.get(name), world.emergencies.get(name)];
  const views = [
    model.scopeOf(name) && (await unlessRefused(world.read(client, { patient, categories: ['allergy'] }))),
    model.readsAll(name) && (await unlessRefused(client.chart({ patient }).keyInformation())),
    grant && (await unlessRefused(world.read(client, { grant }))),
    emergency && (await unlessRefused(world.readEmergency(client, emergency))),
  ];
  must(
    !views.some((view) => view && view.complete),
    'a view lacks the entries of a duplicate and says "complete"',
  );
  must(
    views[0] !== undefined || !model.scopeOf(name) || model.isBehind(name),
    'a record does not open during a merge',
  );
}

async function checkDuplicatesAreErased({ world, model, client }: Reader): Promise<void> {
  for (const name of model.duplicates.slice(0, model.merge?.stage === 'open' ? -1 : undefined)) {
    const found = await unlessRefused(world.read(client, { patient: world.person(name).id }));
    must(!found?.tokens.length, "an erased patient's duplicate opens", name);
  }
}

async function checkShare(reader: Reader, share: Share): Promise<void> {
  const { world, model, name } = reader;
  const search = auditedSearch(reader, { grant: world.grants.get(name) }, 'access.request');
  if (!model.runningShareOf(name) || !model.isActive(name)) {
    must(!(await unlessRefused(search))?.tokens.length, 'a share that has ended opens');
    return;
  }
  const found = await (share.isForFormerKeys
    ? unlessRefused(search)
    : mustWork(search, 'a share does not open'));
  if (!found) return;
  const categories = share.mayTreat ? TREATING_CATEGORIES : ['allergy', 'vital-signs'];
  const covered = model.currentEntries.filter(
    ({ kind, day }) => categories.includes(CATEGORY_OF[kind]) && monthOfDay(day) <= monthOfDay(share.lastDay),
  );
  const shared = covered.filter(({ withheldBy }) => !withheldBy);
  must(!found.complete || shared.length === covered.length, 'a share hides an entry and says "complete"');
  const isWhole =
    found.complete || (found.gap === 'withheld' && model.currentEntries.some(({ withheldBy }) => withheldBy));
  const mayLag = model.sharesMayLag || share.isForFormerKeys;
  compare(
    'a share',
    found,
    shared,
    mayLag ? [] : shared.filter(({ number, versionNumber = number }) => versionNumber <= share.promised),
  );
  const isExplained = share.omitsLetter === true && found.gap === 'not-shared';
  must(
    isWhole || isExplained || mayLag || share.promised < Infinity,
    'a running share is incomplete',
    found.gap,
  );
  if (share.mayTreat && isWhole) await checkMedicines(reader, { grant: world.grants.get(name)! });
  if (found.complete) return;
  // See `ShareInit`: a search with explicit months is exempt from some warnings, but must still
  // be accurate.
  const month = monthOfDay(Math.min(model.day, share.lastDay));
  const query = { grant: world.grants.get(name), categories, months: [month] };
  const narrow = await unlessRefused(world.read(reader.client, query));
  const ofMonth = shared.filter(({ day }) => monthOfDay(day) === month).map(({ token }) => token);
  const missing = narrow?.complete ? ofMonth.filter((token) => !narrow.tokens.includes(token)) : [];
  must(missing.length === 0, 'a share misses entries of a month and says "complete"', missing.join());
}

/** A delegate writes nothing outside a share that lets him treat. */
async function checkWritingThroughShare({ world, model, name, client }: Reader): Promise<void> {
  const forbidden = resourceOf(model.treats(name) ? 'condition' : 'allergy', 'zqforbidden');
  const chart = client.chart({ grant: world.grants.get(name)! });
  must(!(await unlessRefused(chart.create(forbidden))), 'a delegate writes without the right');
}

async function checkEmergency({ world, model, name, client }: Reader): Promise<void> {
  const what = `an emergency by ${model.emergencyAccess}`;
  const found = await mustWork(
    world.readEmergency(client, world.emergencies.get(name)!),
    `${what} does not open`,
  );
  const current = model.entriesWithin('summary');
  if (found.complete) return compareSummary(what, found, current);
  // See `SummaryStatus`: `devices` means that only devices have written since it was last checked.
  const mayLag = model.summaryMayLag || model.rules < 4 || found.summary === 'devices';
  must(mayLag, `${what} is incomplete`, found.summary);
  // An outdated summary may quote entries that have since been corrected. Emergency access through a key box
  // also opens the current entries themselves.
  compareSummary(what, found, model.entries, model.emergencyAccess === 'box' ? current : []);
}
