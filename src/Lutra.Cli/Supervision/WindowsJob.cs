using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Lutra.Cli.Output;
using Microsoft.Win32.SafeHandles;

namespace Lutra.Cli.Supervision;

/// <summary>A job in a job object, which Windows kills when this process dies. There is no SIGTERM, so to terminate is to kill.</summary>
internal sealed partial class WindowsJob : IJob
{
    // JOBOBJECT_EXTENDED_LIMIT_INFORMATION and JOBOBJECT_BASIC_ACCOUNTING_INFORMATION, as arrays of 32-bit words.
    private const int LimitsClass = 9;
    private const int LimitFlagsAt = 4;
    private const int KillOnClose = 0x2000;
    private const int AccountingClass = 1;
    private const int AccountingWords = 12;
    private const int ActiveProcessesAt = 10;

    private readonly SafeFileHandle job = CreateJobObjectW(0, 0);
    private readonly Process process;
    private readonly IReadOnlyDictionary<string, string> variables;

    public WindowsJob(Executable command, JobOptions options)
    {
        variables = options.Variables;
        if (job.IsInvalid || !SetLimits(KillOnClose))
            throw new Win32Exception();
        var start = new ProcessStartInfo(Path.GetFullPath(command.File), command.Words[1..])
        {
            RedirectStandardInput = options.Input is not null,
        };
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        process = Process.Start(start)!;
        if (AssignProcessToJobObject(job, process.SafeHandle) == 0 && Marshal.GetLastPInvokeError() is var error && !process.HasExited)
        {
            process.Kill(entireProcessTree: true);
            throw new Win32Exception(error);
        }

        if (options.Input is not null)
            _ = options.WriteInputAsync(process.StandardInput.BaseStream);
        Exited = WaitForExitAsync();
    }

    public Task<JobExit> Exited { get; }

    public bool IsGone
    {
        get
        {
            Span<int> accounting = stackalloc int[AccountingWords];
            return Exited.IsCompleted && QueryInformationJobObject(job, AccountingClass, accounting, AccountingWords * sizeof(int), 0) != 0
                && accounting[ActiveProcessesAt] == 0;
        }
    }

    public void Forward(int signal)
    {
        // The console has sent the event to all its processes.
    }

    public void SetDeadline(long terminateAt)
    {
        // There is no guard: Windows has no job control that would stop this process.
    }

    public async Task<bool> CheckAsync(string line, TimeSpan timeout)
    {
        var start = new ProcessStartInfo(Path.Combine(Environment.SystemDirectory, "cmd.exe"), $"/d /s /c \"({line}) <NUL >NUL\"");
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        using var check = Process.Start(start)!;
        Task ended = Task.WhenAny(check.WaitForExitAsync(), Exited);
        await ended.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var succeeded = check.HasExited && check.ExitCode == 0;
        check.Kill(entireProcessTree: true);
        return succeeded;
    }

    public void TerminateCommand() => Kill();

    public void Terminate() => Kill();

    public void Kill() => _ = TerminateJobObject(job, (int)ExitCode.Error);

    public void Dispose()
    {
        SetLimits(0);
        job.Dispose();
        process.Dispose();
    }

    private async Task<JobExit> WaitForExitAsync()
    {
        await process.WaitForExitAsync();
        return new JobExit((ExitCode)process.ExitCode);
    }

    private bool SetLimits(int flags)
    {
        Span<int> limits = stackalloc int[Environment.Is64BitProcess ? 36 : 28];
        limits[LimitFlagsAt] = flags;
        return SetInformationJobObject(job, LimitsClass, limits, limits.Length * sizeof(int)) != 0;
    }

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial SafeFileHandle CreateJobObjectW(nint attributes, nint name);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial int SetInformationJobObject(SafeFileHandle job, int kind, ReadOnlySpan<int> information, int bytes);

    [LibraryImport("kernel32.dll")]
    private static partial int QueryInformationJobObject(SafeFileHandle job, int kind, Span<int> information, int bytes, nint written);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial int AssignProcessToJobObject(SafeFileHandle job, SafeProcessHandle process);

    [LibraryImport("kernel32.dll")]
    private static partial int TerminateJobObject(SafeFileHandle job, int exitCode);
}
