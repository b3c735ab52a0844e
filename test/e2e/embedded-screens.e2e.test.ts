import { everyScreen } from './embedded/everyScreen.ts';

everyScreen();
