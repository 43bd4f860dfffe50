using Lutra.Cli;
using Lutra.Cli.Commands.Bench.Kubernetes;
using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;

if (args is [GuardProcess.Argument] && !OperatingSystem.IsWindows())
    return GuardProcess.Run();

// .NET cannot verify certificates without a home directory. For a user with no passwd entry, UserProfile is "/".
if (!OperatingSystem.IsWindows() && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("HOME")))
    Environment.SetEnvironmentVariable("HOME", Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify));

KubernetesCommand.PrepareProcess(args);
var words = ProgramName.ApplyTo(args);
if (words is ["serve" or "etcd", ..])
    InterruptSignal.StopIgnoring();
if (words is ["serve" or "etcd" or "bench" or "backup" or "snapshot" or "recover", ..])
    OpenFiles.RaiseLimit();

// Otherwise .NET sends an escape sequence to a terminal before the first byte of a snapshot, or of the JSON log that test harnesses read.
if (words is ["etcd", ..] || (words is ["snapshot", "save", ..] && words.Any(OutputFile.IsStandardOutput)))
    Environment.SetEnvironmentVariable("TERM", null);
try
{
    StandardStreams.Install();
    StandardInput.Install();
    return await CommandLine.RunAsync(words);
}
catch (StandardOutputException failure)
{
    return (int)ErrorOutput.Report(failure);
}
