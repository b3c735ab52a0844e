// Ends the process if Node is too old for Minime. Old versions must be able to parse this file.
const { engines } = require('../package.json');

const needed = engines.node.replace('>=', '');
if (Number.parseInt(process.versions.node, 10) < Number(needed)) {
  process.stderr.write(
    `Minime needs Node ${needed} or newer, but ${process.execPath} is Node ${process.versions.node}. ` +
      'Install a newer one: https://nodejs.org/en/download\n',
  );
  process.exit(1);
}
