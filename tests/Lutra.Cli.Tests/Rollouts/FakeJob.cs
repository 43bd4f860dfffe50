using Lutra.Cli.Output;
using Lutra.Cli.Supervision;

namespace Lutra.Cli.Tests.Rollouts;

/// <summary>A program that passes its check at once, or never.</summary>
internal sealed class FakeJob(string value, bool works) : IJob
{
    private readonly TaskCompletionSource<JobExit> exit = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Value => value;

    public bool Serves => works && !IsGone;

    public Task<JobExit> Exited => exit.Task;

    public bool IsGone => Exited.IsCompleted;

    public Task<bool> CheckAsync(string line, TimeSpan timeout) => Task.FromResult(works);

    public void Kill() => exit.TrySetResult(new JobExit(ExitCode.Error));

    public void Dispose() => Kill();

    public void Forward(int signal) => throw new NotSupportedException();

    public void SetDeadline(long terminateAt) => throw new NotSupportedException();

    public void TerminateCommand() => throw new NotSupportedException();

    public void Terminate() => throw new NotSupportedException();
}
