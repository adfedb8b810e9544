import type { GatewayErrorCode } from '#servers/gateway';
import type { ErrorHelp } from '#node/api/error-help.ts';

export const GATEWAY_ERROR_TEXTS: Readonly<Record<GatewayErrorCode, ErrorHelp>> = {
  forged: [
    'The secret or authentication code of a message is wrong, or the request came through a web page.',
    'Pair the device again with the secret that "phr gateway source" prints.',
  ],
  'source-unknown': [
    'The enrolment named before the slash does not exist or was withdrawn.',
    'Compare it with "phr gateway list"; a new enrolment becomes active within seconds. If it does not, look for "left-out" in the gateway’s log.',
  ],
  'other-patient': [
    'The message names a different patient from the one this device is enrolled for.',
    'Check whose device it is, and pair it again under that patient’s enrolment.',
  ],
  'too-fast': [
    'This device has exceeded its rate limit. Other devices are not affected.',
    'Wait for retryMs milliseconds, then send these readings before any later ones.',
  ],
  'share-full': [
    'The gateway’s queue is more than half full, and this device has used up its share.',
    'Keep the readings and send them later. Restore the gateway’s connection to its node, so that the queue empties.',
  ],
  'message-too-large': [
    'The message is too large, or has too many readings.',
    'Send it in smaller parts; the error’s facts give the limit.',
  ],
  'message-malformed': [
    'The message is not a valid list of readings.',
    'Compare it with {"readings": [{"n", "timeMs", "code", "value"}]}; the error’s facts show where it differs.',
  ],
  'code-unknown': [
    'The gateway does not support the code of a reading.',
    'Send LOINC codes of vital signs; the error’s facts identify the reading.',
  ],
  'unit-mismatch': [
    'The unit of a reading is unknown, does not match its code, or is missing from a glucose value above 33.4.',
    'Send a valid unit for that quantity, such as the one in the error’s facts. The gateway converts the values.',
  ],
  replayed: [
    'The message repeats a counter that was already used. Accepted readings are stored on the gateway’s disk.',
    'Drop the accepted readings and resend the rest, starting at the counter in `next`. If the device lost its counter, pair it under a new name.',
  ],
  'out-of-order': [
    'The counters in the message are not in ascending order.',
    'Send the readings in the order of their counters.',
  ],
  'sources-full': [
    'The gateway has reached its limit of enrolments or devices; the error’s facts give the limit.',
    'Withdraw an enrolment that nobody needs any more, or set up a second gateway. The device keeps its readings.',
  ],
  'queue-full': [
    'The gateway’s queue is full.',
    'Keep the readings and send them later. Restore the gateway’s connection to its node, so that the queue empties.',
  ],
  'queue-failed': [
    'The gateway could not write to its disk, so nothing was accepted.',
    'Check free space and permissions; the device retries automatically.',
  ],
  'already-running': ['Another process is using this gateway’s directory.', 'Stop it first.'],
  'not-enrolled': [
    'The directory holds no enrolment, or none with this name.',
    'Check --data and --enrolment with "phr gateway list", or run "phr gateway enrol" with a patient’s code.',
  ],
  'already-enrolled': [
    'An enrolment with this name already exists, and its keys are never overwritten.',
    'Use it, or choose another name (--enrolment) or directory. A withdrawn enrolment remains until all its readings are sent.',
  ],
  'other-network': [
    'The node’s genesis differs from the one in the patient’s code, or from that of the gateway’s other enrolments.',
    'Give each network its own gateway directory. If that fails too, do not use this node.',
  ],
  'disk-damaged': [
    'The gateway’s files cannot be decrypted: the key is wrong, or a file is damaged or missing.',
    'Restore the directory from a backup, or enrol the gateway again. Readings that were already sent are safe.',
  ],
  'clock-unsettled': [
    'The times in an app’s upload disagree with the gateway’s clock, and the ledger cannot confirm the time. Nothing was accepted.',
    'Check the clocks of the gateway and the phone, and the connection to the node. Then send the readings again.',
  ],
  'readings-averaged': [
    'The app sent hourly or daily averages, which can hide an urgent value. Nothing was stored.',
    'In Health Auto Export, set the time grouping to Minutes.',
  ],
  'account-unfit': [
    'This account cannot run the institution’s gateway.',
    'Use an approved staff account of this institution that is in no team. Put its number in the node’s setting gatewayAccount, and restart the node.',
  ],
  'transport-insecure': [
    'Readings or the gateway’s session would cross a network in the clear.',
    'Use mqtts:// and https://, or a broker and a node on the gateway’s own machine.',
  ],
};
