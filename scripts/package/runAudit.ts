// `npm run audit`: asks npm's registry for known vulnerabilities in the packages that Minime ships.
import { root } from '../build/targets.ts';
import { audit, shippedPackages } from './audit.ts';

const shipped = await shippedPackages(root);
console.log(`Auditing the ${shipped.length} packages that Minime ships.`);
const { exitCode, report } = await audit(shipped, process.env);
process.stdout.write(report);
process.exitCode = exitCode;
