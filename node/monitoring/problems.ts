/**
 * Finds the problems in a node's status that need an operator. `phr status`, `phr doctor`, `/readyz` and the
 * log all use this list.
 */
import { DAY_MS } from '#base';
import type { NodeStatus } from '#node/api';
import { bucketAdvice } from '../bucket/bucket-advice.ts';
import { CLOCK_OFFSET_MS_MAX } from '../consensus/clock-guard.ts';
import { PROPOSAL_AHEAD_MS_MAX } from '../consensus/proposals.ts';
import { COPY_QUOTA } from '../services/copy-store.ts';
import { droppedLinesWarning } from './log-advice.ts';
import { namesOf, networkAdvice, soleOtherClock } from './network-advice.ts';
import { pilotWarning } from './pilot.ts';
import { holdersNeeded, lacksHolders } from './readiness.ts';
import { describeUnusableSetting } from './setting-advice.ts';
import { hasSlowUpload, slowLineWarning } from './slow-lines.ts';
import { describeDuration, describeOffset, describeTime } from './time-text.ts';
import { describePagesFault } from './pages-advice.ts';
import { describeStandIn, isStandInRefused } from './stand-in-advice.ts';

/** A save waits for several syncs in a row, so slower ones are noticeable. */
const SYNC_MS_MAX = 500;
/** An archive collects at least daily, and the copy of a failed save waits for one day. */
const COPY_WAIT_MS_MAX = 2 * DAY_MS;

export const FORK_ADVICE = 'Call the other operators at once. RECOVERY.md has the steps, under "A fork".';

export interface Problem {
  readonly part:
    | 'network'
    | 'fork'
    | 'copies'
    | 'rules'
    | 'line'
    | 'pilot'
    | 'indexing'
    | 'clock'
    | 'storage'
    | 'holders'
    | 'requests'
    | 'mail'
    | 'openid'
    | 'pages'
    | 'stand-in'
    | 'setting'
    | 'log'
    | 'disk'
    | 'damage'
    | 'backup'
    | 'bucket'
    | 'archive'
    | 'erasure';
  /** A failure needs action now, and makes `phr status` and `phr doctor` exit with 3. */
  readonly state: 'warning' | 'failed';
  /** Describes the problem and how to fix it. */
  readonly text: string;
}

export function findProblems(status: NodeStatus): Problem[] {
  const { condition, disk, bucket, fork, copies } = status;
  const problems: Problem[] = [];
  const add = (part: Problem['part'], isFailure: boolean, text: string): void =>
    void problems.push({ part, state: isFailure ? 'failed' : 'warning', text });
  const pilot = pilotWarning(status);
  if (pilot !== undefined) add('pilot', false, pilot);
  const advice = networkAdvice(status);
  if (advice !== undefined) add('network', condition === 'stopped', advice);
  if (fork)
    add('fork', true, `two certified blocks at height ${fork.height}: agreement is broken. ${FORK_ADVICE}`);
  if (copies?.lost)
    add(
      'copies',
      true,
      `${copies.lost} records: every institution was asked and none has them. Restore a backup that has them.`,
    );
  const line = slowLineWarning(status);
  if (line !== undefined) add('line', false, line);
  for (const unusable of status.unusableSettings ?? [])
    add('setting', true, describeUnusableSetting(unusable));
  for (const find of [
    rulesProblem,
    indexingProblem,
    clockProblem,
    storageProblem,
    slowDiskProblem,
    holdersProblem,
    requestsProblem,
    mailProblem,
    signInProblem,
    leaversProblem,
    pagesProblem,
    proxyProblem,
    standInProblem,
    backupProblem,
    archiveProblem,
  ]) {
    const problem = find(status);
    if (problem !== undefined) problems.push(problem);
  }
  problems.push(...logProblems(status));
  if (disk?.space === 'full')
    add(
      'disk',
      true,
      'The disk is full, so this node accepts no new records, and will stop when no space is left. Free some space, but do not delete anything in the data directory.',
    );
  if (disk?.space === 'low')
    add('disk', false, 'The disk is nearly full. Free some space or enlarge the volume.');
  if (disk?.unrepaired)
    add('damage', true, 'A file of the node is damaged. "phr doctor" shows which file and how to fix it.');
  else if (disk?.damaged)
    add(
      'damage',
      false,
      `The node has found damaged files in the last week (${disk.damaged}). "phr doctor" names them. Check the disk.`,
    );
  if (status.isFetchingAccounts)
    add(
      'damage',
      true,
      'The node is still fetching its accounts from the other members, so passphrases and passkeys may not work yet.',
    );
  if (bucket?.error !== undefined)
    add('bucket', true, `The bucket is not working (${bucket.error}). ${bucketAdvice(bucket.error)}`);
  if (status.isErasureLate)
    add(
      'erasure',
      true,
      'Deleted records have been waiting for removal for more than a day. Check the free space, and the bucket if there is one.',
    );
  else if (status.backup?.delaysErasure)
    add(
      'erasure',
      true,
      'Erasure is delayed: an old daily backup, which may hold erased records, is kept until a later one is complete and verified. Check the backup disk, and run "phr backup rotate".',
    );
  else if (status.setAside)
    add(
      'erasure',
      false,
      `Data that a restore or a repair set aside may hold erased records (${status.setAside}). "phr doctor" names it.`,
    );
  return problems;
}

const REFUSAL_TEXTS: Readonly<Record<string, string>> = {
  'disk-full': 'disk full',
  'write-failed': 'cannot write to its disk',
  'read-failed': 'cannot read its disk',
  'receipt-refused': 'returns no valid receipt',
};

const describeCause = (code: string): string => REFUSAL_TEXTS[code] ?? 'unexpected error';

/** A timeout is not worded as a refusal, because either end of the line can cause it. */
export const describeRefusal = (code: string): string =>
  code === 'timeout' ? 'copies to it time out' : `refuses records (${describeCause(code)})`;

export function rulesProblem({ rules }: NodeStatus): Problem | undefined {
  if (rules === undefined || rules.inForce <= rules.known) return undefined;
  const text = `this release supports rules only up to version ${rules.known}, so the node stopped voting. Nothing is lost, and its records can still be read. Install the newest release and start the node again.`;
  return { part: 'rules', state: 'failed', text };
}

function logProblems({ droppedLogLines, backup, timeMs }: NodeStatus): Problem[] {
  return [
    droppedLinesWarning('node', droppedLogLines, timeMs),
    droppedLinesWarning('backup service', backup?.droppedLogLines, timeMs),
  ].flatMap((text) => (text === undefined ? [] : [{ part: 'log', state: 'warning', text }]));
}

function archiveProblem({ archiveCopies, timeMs }: NodeStatus): Problem | undefined {
  if (archiveCopies === undefined) return undefined;
  const { count, bytes, sinceMs } = archiveCopies;
  const isLate = timeMs - sinceMs > COPY_WAIT_MS_MAX;
  if (!isLate && bytes < COPY_QUOTA.archiveBytes / 2) return undefined;
  const why = isLate
    ? `The oldest has waited for ${describeDuration(timeMs - sinceMs)}`
    : `They fill ${(bytes / 2 ** 30).toFixed(1)} GiB, and an archive's copies are refused beyond ${COPY_QUOTA.archiveBytes / 2 ** 30} GiB`;
  const text = `Copies are waiting for an archive (${count}). ${why}. Ask the archive's lead to run "phr archive collect" at this node.`;
  return { part: 'archive', state: 'warning', text };
}

function indexingProblem({ indexing }: NodeStatus): Problem | undefined {
  if (indexing === undefined) return undefined;
  const text = `The node is indexing its chain: block ${indexing.done} of ${indexing.all}. Charts and lists may be incomplete until it has finished. Leave it running.`;
  return { part: 'indexing', state: 'warning', text };
}

function clockProblem({
  clockJump,
  othersAheadMs = 0,
  futureBlock,
  timeMs,
  validators,
}: NodeStatus): Problem | undefined {
  const ntp = 'Turn on NTP: "timedatectl set-ntp true".';
  if (clockJump !== undefined) {
    const { byMs, nowMs } = clockJump;
    const jump = `${describeDuration(Math.abs(byMs))} ${byMs > 0 ? 'ahead' : 'back'}`;
    const text = `This node has paused its votes because its clock jumped ${jump}. It reads ${describeTime(nowMs)}. If that is wrong, correct the clock. If it is right, run "phr clock --confirm <time>" with the time from your watch.`;
    return { part: 'clock', state: 'failed', text };
  }
  if (Math.abs(othersAheadMs) <= PROPOSAL_AHEAD_MS_MAX) return undefined;
  const sole = soleOtherClock({ validators });
  if (sole !== undefined) {
    const isFailure = Math.abs(othersAheadMs) > CLOCK_OFFSET_MS_MAX;
    const text = `This node's clock is ${describeOffset(-othersAheadMs)} that of ${sole.name}, so saving is slower${isFailure ? ' or stops' : ''}. Either clock may be the wrong one: compare both with a watch. At both members, turn on NTP: "timedatectl set-ntp true".`;
    return { part: 'clock', state: isFailure ? 'failed' : 'warning', text };
  }
  const offset = `This node's clock is ${describeOffset(-othersAheadMs)} the others`;
  if (Math.abs(othersAheadMs) <= CLOCK_OFFSET_MS_MAX)
    return {
      part: 'clock',
      state: 'warning',
      text: `${offset}, so some proposals are refused and saving is slower. ${ntp}`,
    };
  // This node cannot tell whether its own clock is wrong or the majority's is.
  const block = futureBlock
    ? ` By this clock, the newest block is dated in the future: ${describeTime(timeMs)}.`
    : '';
  const text = `${offset}.${block} ${ntp} If this clock is right, call the other operators at once.`;
  return { part: 'clock', state: 'failed', text };
}

function storageProblem({ storageFault }: NodeStatus): Problem | undefined {
  if (storageFault === undefined) return undefined;
  const { part, code } = storageFault;
  const what =
    part === 'blocks'
      ? `The node cannot write to "blocks" in its data directory (${code}), so no records can be saved through it.`
      : `A file of "${part}" has disappeared from the data directory, so the node will lose what it writes there.`;
  const text = `${what} Check that the disk is mounted and writable, then restart the node. It fetches what it lacks from the other members.`;
  return { part: 'storage', state: 'failed', text };
}

function slowDiskProblem({ disk }: NodeStatus): Problem | undefined {
  if (disk?.syncMs === undefined || disk.syncMs <= SYNC_MS_MAX) return undefined;
  const text = `The disk is slow: it takes ${(disk.syncMs / 1000).toFixed(1)} s to sync a small write, so saving is slower at every member. Check the disk, and what else is using it.`;
  return { part: 'disk', state: 'warning', text };
}

function holdersProblem(status: NodeStatus): Problem | undefined {
  const failing = status.validators.filter(({ self, refusal }) => !self && refusal !== undefined);
  if (failing.length === 0) return undefined;
  const late = failing.filter(({ refusal }) => refusal === 'timeout');
  const refusing = failing.flatMap(({ name, refusal = '' }) =>
    refusal === 'timeout' ? [] : [`${name} (${describeCause(refusal)})`],
  );
  const isOwnLine = hasSlowUpload(status) || late.length === status.validators.length - 1;
  const remedy = isOwnLine
    ? "Check this node's own line first."
    : 'Ask their operators to check their lines and disks.';
  const text = [
    ...(refusing.length > 0
      ? [`Refusing to store records: ${refusing.join(', ')}. Call their operators.`]
      : []),
    ...(late.length > 0 ? [`Copies to ${namesOf(late)} time out. ${remedy}`] : []),
  ].join(' ');
  if (!lacksHolders(status)) return { part: 'holders', state: 'warning', text };
  const rule = `No records can be saved, because ${holdersNeeded(status)} members must store each one.`;
  return { part: 'holders', state: 'failed', text: `${rule} ${text}` };
}

function requestsProblem({ failingRoutes = [] }: NodeStatus): Problem | undefined {
  if (failingRoutes.length === 0) return undefined;
  const text = `Requests keep failing: ${failingRoutes.join(', ')}. The log gives the cause under "request-failed".`;
  return { part: 'requests', state: 'failed', text };
}

function mailProblem({ urgentMail, mailServer }: NodeStatus): Problem | undefined {
  if (urgentMail?.undelivered) {
    const text = `Urgent e-mail is not being delivered (people waiting: ${urgentMail.undelivered}). Tell clinicians to watch their alerts on the pages, and check the mail server; the log gives its answer under "mail-not-sent". The node keeps trying.`;
    return { part: 'mail', state: 'failed', text };
  }
  if (mailServer?.fault !== undefined) {
    const text = `The mail server cannot be used (${mailServer.fault}), so urgent alerts may not be e-mailed. Run "phr doctor --mail-to <address>" for the remedy. The node keeps trying.`;
    return { part: 'mail', state: 'failed', text };
  }
  if (!urgentMail?.bounced) return undefined;
  const text = `The mail server rejected the address of an urgent e-mail in the last day (people: ${urgentMail.bounced}). Find the addresses in the mail server's log, and ask those people to correct them.`;
  return { part: 'mail', state: 'warning', text };
}

function signInProblem({ staffSignIn }: NodeStatus): Problem | undefined {
  const meanwhile = 'To lock somebody out meanwhile, suspend their account.';
  if (staffSignIn?.fault !== undefined) {
    const remedy = signInRemedy(staffSignIn.fault);
    const text = `Staff sign-in is failing (${staffSignIn.fault}), and the node cannot learn who has been disabled. ${remedy} ${meanwhile}`;
    return { part: 'openid', state: 'failed', text };
  }
  if (!staffSignIn?.unchecked) return undefined;
  const text = `The sign-in provider has not confirmed some signed-in staff for five minutes (people: ${staffSignIn.unchecked}). Check its rate limit; the log gives its answers under "openid-check-failed". ${meanwhile}`;
  return { part: 'openid', state: 'warning', text };
}

function signInRemedy(fault: string): string {
  if (fault === 'everybody_refused')
    return 'The provider refuses every user, as it does when it cannot reach its directory. Check the directory. If the provider has only lost its tokens, the next sign-in there ends this.';
  if (fault.startsWith('unusable_algorithm'))
    return 'At the provider, have this client’s ID tokens signed with an asymmetric algorithm, such as RS256, and sign in again.';
  return fault.endsWith('_client')
    ? 'Check the client at the provider. If its secret has expired, put the new one in openid.clientSecretFile.'
    : 'Check the provider, and run "phr doctor".';
}

function leaversProblem({ staffSignIn }: NodeStatus): Problem | undefined {
  if (staffSignIn?.unsuspended === undefined) return undefined;
  const { count, sinceMs } = staffSignIn.unsuspended;
  const text = `The sign-in provider refuses staff whose accounts are still active (people: ${count}, the first since ${describeTime(sinceMs)}). An administrator finds them under People → Staff sign-in, and suspends those who have left.`;
  return { part: 'openid', state: 'warning', text };
}

function pagesProblem({ pages, unusableSettings = [] }: NodeStatus): Problem | undefined {
  if (pages?.fault === undefined) return undefined;
  const [fault, remedy] = describePagesFault(pages.fault);
  const lacksTls = unusableSettings.some(({ setting }) => setting === 'api.tls');
  const text = `The public address of the pages ${fault}. ${lacksTls ? 'Repair api.tls first.' : remedy}`;
  return { part: 'pages', state: 'failed', text };
}

function proxyProblem({ pages }: NodeStatus): Problem | undefined {
  if (pages?.warning === undefined) return undefined;
  const [fault, remedy] = describePagesFault(pages.warning);
  return { part: 'pages', state: 'warning', text: `The public address of the pages ${fault}. ${remedy}` };
}

function standInProblem({ standIn }: NodeStatus): Problem | undefined {
  if (standIn?.fault === undefined || standIn.fault === 'starting') return undefined;
  const { text, mend = '' } = describeStandIn(standIn);
  return {
    part: 'stand-in',
    state: isStandInRefused(standIn) ? 'failed' : 'warning',
    text: `The stand-in ${text}. ${mend}`,
  };
}

/** The most serious problem with the backups. */
function backupProblem({ backup }: NodeStatus): Problem | undefined {
  if (backup === undefined) return undefined;
  const failed = (text: string): Problem => ({ part: 'backup', state: 'failed', text });
  const warning = (text: string): Problem => ({ part: 'backup', state: 'warning', text });
  const late = backup.jobs?.filter(({ isLate }) => isLate).map(({ name }) => name) ?? [];
  const check = 'Check that the backup service is running; "phr doctor" shows its last error.';
  if (backup.isDamaged)
    return failed(
      'A backup is damaged or gone, or could not be verified. "phr doctor" shows which backup and how to fix it.',
    );
  if (backup.isLate && backup.isContinuous)
    return failed(`The continuous backup is not keeping up. ${check}`);
  if (late.includes('daily')) return failed(`The daily backup has failed or is overdue. ${check}`);
  if (late.length > 0) return warning(`The verification of the continuous backup is overdue. ${check}`);
  if (backup.atMs === null && backup.isLate) return warning(`No backup has been completed yet. ${check}`);
  if (backup.isLate)
    return warning('The last backup is more than two days old. Run "phr backup run --backup <directory>".');
  if (backup.missing)
    return warning(
      `The last backup lacks records or keys (${backup.missing}). Back up while this node and the other members are running.`,
    );
  if (!backup.isOnDataDisk) return undefined;
  return warning("A backup is on the node's own disk, and would be lost with it. Mount the backup disk.");
}
