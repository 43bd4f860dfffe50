// Does what "tsc --checkJs --strict FILE..." does, but reports only on those files. tsc would also report on the exempt modules that
// they import.

import ts from 'typescript';

const { options, fileNames, errors } = ts.parseCommandLine([
  '--allowJs', '--checkJs', '--strict', '--noEmit',
  '--target', 'es2025', '--module', 'esnext', '--moduleResolution', 'bundler',
  ...process.argv.slice(2),
]);
const host = ts.createCompilerHost(options);
const program = ts.createProgram(fileNames, options, host);
const findings = [...errors, ...fileNames.flatMap(name => ts.getPreEmitDiagnostics(program, program.getSourceFile(name)))];
process.stdout.write(ts.formatDiagnostics(ts.sortAndDeduplicateDiagnostics(findings), host));
process.exitCode = findings.length > 0 ? 1 : 0;
