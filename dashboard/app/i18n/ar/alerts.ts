import type { Translation } from '../types.ts';
import type { alertsEn as en } from '../en/alerts.ts';

export const alertsAr: Translation<typeof en> = {
  'alerts.title': 'تنبيهات عاجلة',
  'alerts.lead': 'ما يخصك أو يخص من ترعاه من استعادة حساب أو وصاية أو محو أو إيقاف.',
  'alerts.none': 'لا شيء يحتاج إلى اعتراض أو قرار',
  'alerts.suspended': 'حسابك موقوف',
  'alerts.suspended.text':
    'أوقفه أحد المسؤولين، فلا يمكنك فتح أي سجل. ما زال بإمكانك الاعتراض على ما يظهر في هذه الصفحة. عد إليها حتى ينتهي الإيقاف، واسأل مؤسستك عن السبب.',
  'alerts.suspension': 'أُوقف حساب {name}',
  'alerts.suspension.text':
    'لا يمكن لصاحب الحساب فتح سجله. إن لم تكن تتوقع ذلك فاتصل به. يختفي هذا التنبيه بعد سبعة أيام.',
  'alerts.from': 'يمكن الإتمام ابتداء من',
  'alerts.fingerprint': 'بصمة المفاتيح الجديدة',
  'alerts.guardian-number': 'رقم حساب الوصي',
  'alerts.recovery': 'حساب {name} قيد الاستعادة',
  'alerts.recovery.own': 'طلب أحدهم استعادة حسابك',
  'alerts.recovery.open':
    'ينقل أحد المسؤولين الحساب إلى مفاتيح جديدة. إن كان الطلب من صاحب الحساب فلا تفعل شيئا، وإلا فاعترض الآن.',
  'alerts.recovery.disputed':
    'اعترض شخص موقوف أو مُعفى من الرعاية. الاستعادة معلقة حتى يؤيدها طبيب معالج أو مؤسسة أخرى.',
  'alerts.recovery.endorsed': 'أيد طبيب معالج أو مؤسسة أخرى الاستعادة رغم الاعتراض.',
  'alerts.guardianship': 'سمّى المسؤولون وصيا على {name}',
  'alerts.guardianship.own': 'سمّى المسؤولون {name} للوصاية عليك',
  'alerts.guardianship.proposed': 'لم يؤكدها مسؤول ثان بعد. إن كان هذا خطأ فاعترض الآن.',
  'alerts.guardianship.waiting':
    'لا يتسلم الوصي مفاتيح السجل إلا إذا سلّمها المريض أو طبيب معالج. وبعد بدء الوصاية يستطيع طلب المحو ولو بلا مفاتيح.',
  'alerts.guardianship.active': 'بدأت الوصاية. يستطيع الوصي طلب المحو، لكنه لم يتسلم مفاتيح السجل.',
  'alerts.guardianship.from': 'ما لم يعترض أحد، تبدأ في',
  'alerts.erasure': 'طُلب محو بيانات {name}',
  'alerts.erasure.own': 'طلب أحدهم محو بياناتك',
  'alerts.erasure.account': 'طلب من {by}: محو الحساب وكل سجلاته نهائيا.',
  'alerts.erasure.records': 'طلب من {by}: محو سجلات نهائيا. عدد السجلات: {number}.',
  'alerts.stop-recovery': 'أوقف الاستعادة',
  'alerts.stop-recovery.text': 'يحتفظ الحساب بمفاتيحه الحالية. ويستطيع المسؤولون بدء استعادة أخرى.',
  'alerts.stop-recovery.action': 'وقّع وأوقفها',
  'alerts.hold-recovery': 'اعترض على الاستعادة',
  'alerts.hold-recovery.text':
    'يعلّق اعتراضك الاستعادة، ولا تستمر إلا إذا أيدها طبيب معالج أو مؤسسة أخرى. أخبرهم بسبب اعتراضك.',
  'alerts.hold-recovery.action': 'وقّع الاعتراض',
  'alerts.endorse-recovery': 'أيّد الاستعادة',
  'alerts.endorse-recovery.text':
    'يُسقط هذا الاعتراض، ويمكن أن ينتقل الحساب إلى المفاتيح الجديدة. لا تتابع إلا إذا تيقنت أن من أمامك صاحب الحساب وأراك هذه البصمة. التأييد لا يسلّم أحدا مفاتيح السجل.',
  'alerts.endorse-recovery.action': 'وقّع التأييد',
  'alerts.accept-guardian': 'اقبل وسلّم المفاتيح',
  'alerts.accept-guardian.text':
    'تُسلَّم إلى {name} مفاتيح سجلك كله، السابق واللاحق، لقراءته والإضافة إليه ومشاركته. وما قُرئ لا يُسترد. المسؤولون هم من أدخل هذا الاسم، فقارن أولا الرقم أدناه بالرقم في صفحة «حسابي» لدى وصيك.',
  'alerts.accept-guardian.action': 'سلّم هذا الوصي سجلي كله',
  'alerts.vouch-guardian': 'زكِّ الوصي وسلّم المفاتيح',
  'alerts.vouch-guardian.text':
    'يتسلم الوصي مفاتيح سجل {name} كله، السابق واللاحق، ولا يستطيع المريض إنهاء وصاية زكّيتها. لا تتابع إلا إذا كان المريض عاجزا عن القرار، وقابلت الوصي، ورأيت الرقم أدناه في صفحة «حسابي» لديه.',
  'alerts.vouch-guardian.action': 'سلّم هذا الوصي السجل كله',
  'alerts.end-guardian': 'ارفض الوصي',
  'alerts.end-guardian.text':
    'تنتهي الوصاية الآن وتُلغى طلبات المحو التي قدمها الوصي. وما تسلّمه من مفاتيح يظل يفتح السجلات السابقة. ويستطيع المسؤولون تسمية وصي من جديد.',
  'alerts.end-guardian.action': 'وقّع وأنهِ الوصاية',
  'alerts.request-erasure': 'اطلب المحو',
  'alerts.request-erasure.text':
    'هذا طلب لمحو حساب {name} وكل سجلاته نهائيا. لا يُمحى شيء الآن. يستطيع المريض وأطباؤه والأوصياء الآخرون إلغاء الطلب. وبعد سبعة أيام لديك ثلاثون يوما لإتمامه.',
  'alerts.request-erasure.action': 'وقّع الطلب',
  'alerts.cancel-erasure': 'ألغِ المحو',
  'alerts.cancel-erasure.text':
    'تُلغى كل طلبات المحو المفتوحة لهذا الحساب. وأي طلب جديد ينتظر سبعة أيام أخرى.',
  'alerts.cancel-erasure.action': 'وقّع واحتفظ بالبيانات',
  'alerts.complete-erasure': 'أتمم المحو',
  'alerts.complete-erasure.text': 'تحذف كل المؤسسات ما طلبت محوه من بيانات {name}. لا يمكن التراجع عن ذلك.',
  'alerts.complete-erasure.action': 'امحُ نهائيا',
};
