import type { MailLanguage } from '#node/api';
import type { OutgoingMail } from './smtp-client.ts';

/**
 * The content of a mail. An eavesdropper learns that the recipient has an account at this institution and,
 * for a doctor, that a patient needs attention. No mail names a patient or a value.
 */
export type MailContent =
  | { kind: 'code'; code: string }
  | { kind: 'urgent' | 'alert' | 'reminder' }
  /**
   * Sent to administrators. `accounts` lists the account numbers of their own doctors who have not responded.
   */
  | { kind: 'escalation'; accounts: string }
  | { kind: 'news'; count: number };

interface SenderInstitution {
  readonly institution: string;
  readonly url: string;
}

interface Texts {
  readonly subject: Readonly<Record<MailContent['kind'], string>>;
  readonly code: string;
  readonly urgent: string;
  readonly alert: string;
  readonly reminder: string;
  readonly escalation: string;
  /** Texts keyed by the language's plural category. */
  readonly news: Readonly<Partial<Record<Intl.LDMLPluralRule, string>>> & { readonly other: string };
  readonly signIn: string;
  readonly foot: string;
}

const TEXTS: Readonly<Record<MailLanguage, Texts>> = {
  en: {
    subject: {
      code: '{institution}: confirm your e-mail address',
      urgent: '{institution}: urgent, please sign in',
      alert: '{institution}: urgent alert, please sign in now',
      reminder: '{institution}: urgent alert still not acknowledged',
      escalation: '{institution}: an urgent alert has not been answered',
      news: '{institution}: something new for you',
    },
    code: 'Your code is {code}. Enter it under “My account” within half an hour:\n\n{url}\n\nIf you did not ask for it, do nothing: no other mail will come to this address.',
    urgent: 'Something urgent is waiting for you at {institution}.',
    alert: 'There is an urgent alert for a patient in your care.',
    reminder: 'An urgent alert for a patient in your care has still not been acknowledged.',
    escalation:
      'Nobody has acknowledged an urgent alert for 15 minutes. Please call the doctors with these account numbers: {accounts}.',
    news: {
      one: 'Something new is waiting for you at {institution}.',
      other: '{count} new things are waiting for you at {institution}.',
    },
    signIn: 'Sign in to see it:\n\n{url}',
    foot: 'To protect your privacy, this mail says no more. You can stop these mails under “My account”.',
  },
  ar: {
    subject: {
      code: '{institution}: أكّد عنوان بريدك الإلكتروني',
      urgent: '{institution}: أمر عاجل، يرجى تسجيل الدخول',
      alert: '{institution}: تنبيه عاجل، يرجى تسجيل الدخول الآن',
      reminder: '{institution}: تنبيه عاجل لم يؤكَّد الاطلاع عليه بعد',
      escalation: '{institution}: تنبيه عاجل دون رد',
      news: '{institution}: لديك جديد',
    },
    code: 'رمزك هو {code}. أدخله في صفحة «حسابي» خلال نصف ساعة:\n\n{url}\n\nإن لم تطلبه فلا تفعل شيئا: لن تصل رسالة أخرى إلى هذا العنوان.',
    urgent: 'أمر عاجل ينتظرك لدى {institution}.',
    alert: 'هناك تنبيه عاجل يخص مريضا تحت رعايتك.',
    reminder: 'لم يؤكد أحد بعد الاطلاع على تنبيه عاجل يخص مريضا تحت رعايتك.',
    escalation:
      'لم يؤكد أحد الاطلاع على تنبيه عاجل منذ 15 دقيقة. يرجى الاتصال بالأطباء أصحاب أرقام الحسابات التالية: {accounts}.',
    news: {
      one: 'أمر جديد ينتظرك لدى {institution}.',
      two: 'أمران جديدان ينتظرانك لدى {institution}.',
      few: '{count} أمور جديدة تنتظرك لدى {institution}.',
      many: '{count} أمرا جديدا ينتظرك لدى {institution}.',
      other: '{count} أمر جديد ينتظرك لدى {institution}.',
    },
    signIn: 'سجّل الدخول للاطلاع:\n\n{url}',
    foot: 'حفاظا على خصوصيتك لا تقول هذه الرسالة أكثر من ذلك. يمكنك إيقاف هذه الرسائل في صفحة «حسابي».',
  },
};

export function renderMail(
  message: MailContent,
  language: MailLanguage,
  place: SenderInstitution,
): Omit<OutgoingMail, 'to'> {
  const texts = TEXTS[language];
  const facts: Readonly<Record<string, string | number>> = { ...place, ...message };
  const fill = (text: string): string =>
    text.replaceAll(/\{(\w+)\}/g, (_, name: string) => String(facts[name] ?? ''));
  // Omit the sign-in link from an escalation, because administrators cannot see the alert.
  const signIn = message.kind === 'escalation' ? [] : [texts.signIn];
  const body =
    message.kind === 'code'
      ? [texts.code]
      : [notificationText(message, texts, language), ...signIn, texts.foot];
  return { subject: fill(texts.subject[message.kind]), text: `${body.map(fill).join('\n\n')}\n`, language };
}

function notificationText(
  message: Exclude<MailContent, { kind: 'code' }>,
  texts: Texts,
  language: MailLanguage,
): string {
  if (message.kind !== 'news') return texts[message.kind];
  return texts.news[new Intl.PluralRules(language).select(message.count)] ?? texts.news.other;
}
