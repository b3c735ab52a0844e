import { count } from '../../util/words.ts';
import { texts as routeTexts } from '../routes/texts.ts';

const navigation = {
  label: 'Main',
  button: 'Navigation',
  allClusters: 'All clusters',
  cluster: (name: string) => `Screens of ${name}`,
  hostsOnly: 'Hosts',
  freeHosts: 'New hosts',
  embedded: 'Embedded cluster',
  deploy: 'Deploy',
  activity: 'Activity',
  settings: 'Settings',
  draft: 'draft',
  tabs: routeTexts.tabs,
};

const start = {
  title: 'Welcome to Minime',
  addHost: 'Add your first host',
  hint: 'Minime reaches hosts over SSH, and changes nothing there until you confirm it.',
  embeddedHint: 'No hosts at hand? Break simulated ones inside Minime, and watch their VMs recover.',
};

/** Shown if an address leads to something that does not exist. */
const link = {
  lost: (age: string) => `Connection to Minime lost ${age}`,
  reconnects:
    'Everything below is the last known state. The page reconnects automatically; if it does not, check that Minime is still running. Hosts and clusters are not affected.',
  lastKnown: 'Everything below is the last known state.',
};

/** Sentences for screen readers. */
const announcements = {
  linkLost: 'The connection to Minime was lost. What is shown is not up to date.',
  resolved: (problem: string) => `Resolved: ${problem}`,
  failover: {
    begun: (title: string) => `${title} has begun.`,
    interrupted: (title: string) => `${title} was interrupted.`,
    ended: (title: string, outcome: string) => `${title} has ended: ${outcome}.`,
  },
  operation: {
    done: (title: string) => `${title} is done.`,
    failed: (title: string) => `${title} has failed.`,
    cancelled: (title: string) => `${title} was cancelled.`,
  },
};

/** All texts of the frame around the screens. */
export const texts = {
  starting: 'Minime is starting',
  skip: 'Skip to content',
  cannotStart: 'Minime cannot be shown',
  tryAgain: 'Try again',
  notUpToDate: 'Not up to date',
  noProblems: 'No problems',
  noNewProblems: 'No new problems',
  errors: (errors: number) => count(errors, 'error'),
  warnings: (warnings: number) => count(warnings, 'warning'),
  allProblems: 'Show all problems',
  navigation,
  start,
  link,
  announcements,
};
