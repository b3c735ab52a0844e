// Ends the process if Node is too old for Minime. Old versions must be able to parse this file.
const { engines } = require('../package.json');

function rank(version) {
  const [major, minor] = version.split('.').map(Number);
  return major * 1000 + minor;
}

const needed = engines.node.replace('>=', '');
if (rank(process.versions.node) < rank(needed)) {
  process.stderr.write(
    `Minime needs Node ${needed} or newer, but ${process.execPath} is Node ${process.versions.node}. ` +
      'Install a newer one: https://nodejs.org/en/download\n',
  );
  process.exit(1);
}
