import type { Translation } from '../words.ts';
import type { words as en } from './en-home.ts';

export const words: Translation<typeof en> = {
  'clinical.banner.label': 'صاحب هذا السجل',
  'clinical.banner.unnamed': 'الاسم غير معروف',
  'clinical.gap.unshared': 'لم يُشارَك معك شيء منها: اسأل',
  'clinical.gap.unread': 'تعذر التحميل. حاول مرة أخرى',
  'clinical.gap.coming': 'لا تزال تُقرأ',
  'clinical.gap.rest.coming': 'قد يوجد المزيد: لا تزال القراءة جارية',
  'clinical.gap.rest.unshared': 'قد يوجد المزيد: لم يُشارك كل شيء معك',
  'clinical.gap.rest.unread': 'قد يوجد المزيد: تعذر تحميل كل شيء',
  'clinical.add': 'إضافة',
  'clinical.ahead.none': 'لا مواعيد قادمة.',
  'clinical.unread': {
    one: 'رسالة جديدة واحدة',
    two: 'رسالتان جديدتان',
    few: '{count} رسائل جديدة',
    other: '{count} رسالة جديدة',
  },
  'clinical.unnamed': 'الحساب {id}',
  'clinical.you': 'أنت',
};
