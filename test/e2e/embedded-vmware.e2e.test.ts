import { leavingVmware } from './embedded/leavingVmware.ts';

leavingVmware();
