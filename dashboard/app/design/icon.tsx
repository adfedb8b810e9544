import {
  Activity,
  ArrowLeftRight,
  CalendarDays,
  Check,
  ChevronDown,
  ChevronLeft,
  ChevronRight,
  CircleCheck,
  CircleUserRound,
  ClipboardList,
  Contact,
  Download,
  Droplet,
  Eye,
  File,
  FileText,
  FlaskConical,
  FolderHeart,
  Hand,
  HeartPulse,
  Hospital,
  House,
  Inbox,
  Info,
  KeyRound,
  Languages,
  ListChecks,
  Lock,
  LogOut,
  MessageCircle,
  NotebookPen,
  OctagonAlert,
  PersonStanding,
  Pill,
  Plus,
  Printer,
  ScanLine,
  Scissors,
  Search,
  Server,
  Share2,
  ShieldCheck,
  Siren,
  Stethoscope,
  Syringe,
  TriangleAlert,
  Upload,
  Users,
  Watch,
  X,
  type LucideIcon,
} from 'lucide-preact';

/** One icon for each sharing category, under the category's name. */
const CATEGORY_ICONS = {
  demographics: Contact,
  'vital-signs': HeartPulse,
  laboratory: FlaskConical,
  imaging: ScanLine,
  medication: Pill,
  immunization: Syringe,
  allergy: Hand,
  condition: Stethoscope,
  procedure: Scissors,
  encounter: Hospital,
  'care-plan': ClipboardList,
  survey: ListChecks,
  'social-history': PersonStanding,
  document: FileText,
  device: Watch,
  administrative: Inbox,
  emergency: Siren,
  other: File,
};

/** Icons are named by meaning, so that one thing looks the same on every page. Only these are bundled. */
const ICONS = {
  ...CATEGORY_ICONS,
  account: CircleUserRound,
  add: Plus,
  appointment: CalendarDays,
  back: ChevronLeft,
  'blood-group': Droplet,
  check: Check,
  close: X,
  download: Download,
  expand: ChevronDown,
  home: House,
  info: Info,
  key: KeyRound,
  language: Languages,
  lock: Lock,
  message: MessageCircle,
  next: ChevronRight,
  note: NotebookPen,
  people: Users,
  print: Printer,
  record: FolderHeart,
  search: Search,
  server: Server,
  share: Share2,
  'sign-out': LogOut,
  success: CircleCheck,
  switch: ArrowLeftRight,
  trend: Activity,
  upload: Upload,
  urgent: OctagonAlert,
  verified: ShieldCheck,
  view: Eye,
  warning: TriangleAlert,
} satisfies Record<string, LucideIcon>;

export type IconName = keyof typeof ICONS;

/**
 * Renders an icon in the size and colour of the surrounding text. Screen readers skip it, so it always needs
 * a text label beside it.
 */
export function Icon({ name }: { name: IconName }) {
  const Shape = ICONS[name];
  return <Shape class="icon" data-icon={name} aria-hidden="true" />;
}

const isCategory = (name: string): name is keyof typeof CATEGORY_ICONS => Object.hasOwn(CATEGORY_ICONS, name);

export const categoryIcon = (category: string): IconName => (isCategory(category) ? category : 'other');
