import { toHex } from '#crypto';
import type { LostRecord, RestartReport, UndoneChange } from '#client/sdk';
import { EXIT, JSON_OPTION, jsonLine, type CliIo, type Command } from '../command.ts';
import { openPersonClient, PERSON_OPTIONS } from '../connect.ts';
import { printRow } from '../terminal/text.ts';

export const lostCommand: Command = {
  name: 'lost',
  summary: 'list what you must enter again after the network was restored',
  description: `
When a network is restored from backups, whatever was saved after the newest backup is undone. This command shows that
time span, lists the records and changes from this machine that are gone, and repeats your revocations and erasures.

It reads the sealed journal that every command keeps in PHR_STATE_DIR (default: $XDG_STATE_HOME/phr, or
~/.local/state/phr). What you saved in a browser is listed in that browser.

Exit codes: 0 nothing is listed to enter again, or the report is dismissed; 3 something must be entered again.`,
  options: {
    '--all':
      'include dismissed restarts, and look for missing copies of all records that you wrote on any device',
    '--dismiss': 'show the report one last time, and stop warning about it',
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  async run(context) {
    const { options, io } = context;
    const { signal } = io;
    const { restarts } = await openPersonClient(context);
    const report = await restarts.check({ signal, all: options.flag('all') });
    if (options.flag('json')) io.out(jsonLine({ report: report ? plainReport(report) : null }));
    else if (report) printReport(io, report);
    else io.out('There is no restart to report.\n');
    if (report === undefined) return EXIT.ok;
    if (options.flag('dismiss')) {
      await restarts.dismiss(report, { signal });
      return EXIT.ok;
    }
    if (!options.flag('json')) io.out('\nWhen you have dealt with this, run "phr lost --dismiss".\n');
    return report.isTruncated || report.lostRecords.length + report.toRedo.length > 0
      ? EXIT.degraded
      : EXIT.ok;
  },
};

const plainReport = (report: RestartReport): unknown =>
  JSON.parse(
    JSON.stringify(report, (_, value: unknown) => (value instanceof Uint8Array ? toHex(value) : value)),
  );

const timeOf = (timeMs: number): string => `${new Date(timeMs).toISOString().slice(0, 19)}Z`;
const idText = (label: string, id: Uint8Array | undefined): string | undefined =>
  id && `${label} ${toHex(id).slice(0, 16)}`;

function describe(item: LostRecord | UndoneChange): (string | undefined)[] {
  if ('kind' in item) return [item.kind, idText('person', item.person), idText('patient', item.patient)];
  const { title, isFilePart, category, month, recordId, patient, reason } = item;
  const what = title ?? (isFilePart ? 'part of a file' : idText('record', recordId));
  return [
    what,
    category,
    month,
    idText('patient', patient),
    reason === 'unavailable' ? 'no copy found' : undefined,
  ];
}

function printReport(
  io: CliIo,
  { restarts, lostRecords, toRedo, repeated, isTruncated }: RestartReport,
): void {
  io.out('The network was restored from backups.\n', 'bold');
  for (const { sinceMs, timeMs } of restarts)
    io.out(`Anything saved between ${timeOf(sinceMs)} and ${timeOf(timeMs)} is undone.\n`);
  if (restarts.length === 0)
    io.out(
      'The network no longer has your current keys. Sign in with your previous keys, or register again.\n',
    );
  const sections = [
    ['Records to enter again', lostRecords],
    ['Changes to make again, if you still want them', toRedo],
    ['Revocations and erasures that are in force again', repeated],
  ] as const;
  for (const [heading, items] of sections.filter(([, { length }]) => length > 0)) {
    io.out(`\n${heading} (${items.length}):\n`, 'bold');
    for (const item of items)
      printRow(io, `  ${timeOf(item.savedAtMs)}  `, describe(item).filter(Boolean).join(', '));
  }
  if (toRedo.some(({ kind }) => kind === 'card.set'))
    io.out('\nA patient card that was printed in that time does not work. Print another.\n');
  if (isTruncated)
    io.out('\nThese lists are incomplete: the journal does not have everything from that time.\n');
  io.out('\nAlso check what you did on other devices, and any change to your passphrases or passkeys.\n');
}
