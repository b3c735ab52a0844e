#!/usr/bin/env node
require('./requireNode.cjs');

void import('../out/cli/minime.js');
