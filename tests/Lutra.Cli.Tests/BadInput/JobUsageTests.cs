namespace Lutra.Cli.Tests.BadInput;

public sealed class JobUsageTests
{
    [Theory]
    [InlineData("lock a", 2, "lutra lock NAME -- COMMAND")]
    [InlineData("lock a missing", 2, "after --")]
    [InlineData("lock -- missing argument", 2, "lutra lock NAME -- COMMAND")]
    [InlineData("lock a --ttl 1 -- missing", 2, "--ttl must be from 2s")]
    [InlineData("lock a --show --wait 1", 2, "--wait cannot")]
    [InlineData("lock a --show -- missing", 2, "--show runs no")]
    [InlineData("run -- missing", 2, "--prefix")]
    [InlineData("lock a --grace 1 -- missing", 2, "--grace needs --graceful")]
    [InlineData("run --prefix a --rollout b -- missing", 2, "--rollout needs --restart")]
    [InlineData("run --prefix a --restart --rollout a/b -- missing", 2, "apart from the settings")]
    [InlineData("run --prefix a/b --restart --rollout a -- missing", 2, "apart from the settings")]
    [InlineData("run --prefix a --restart --rollout a2 -- ./missing", 127, "Cannot run")]
    [InlineData("run --prefix a --restart --check true -- missing", 2, "--check needs --rollout")]
    [InlineData("run --prefix a --restart --rollout b --check-timeout 1 -- missing", 2, "--check-timeout needs --check")]
    [InlineData("run --prefix a --restart --rollout b --min-ready 0 -- missing", 2, "--min-ready must be from 1s")]
    [InlineData("run --prefix a --restart --min-serving 1 -- missing", 2, "--min-serving needs --rollout")]
    [InlineData("run --prefix a --fallback-file - -- missing", 2, "a regular file")]
    [InlineData("run --register a -- missing", 2, "a key and a value")]
    [InlineData("run --register a=1 --register a=2 -- missing", 2, "twice")]
    [InlineData("run --prefix a --register a/b=1 -- missing", 2, "apart from the settings")]
    [InlineData("run --register a=1 --restart -- missing", 2, "--restart needs --prefix")]
    [InlineData("run --register a=1 --only A -- missing", 2, "--only needs --prefix")]
    [InlineData("run --register a=1 --check true --check-timeout 1 -- missing", 2, "--check-timeout needs --rollout")]
    [InlineData("run --register a=1 --health-timeout 1 -- missing", 2, "--health-timeout needs --check")]
    [InlineData("run --prefix a --deregister-delay 1 -- missing", 2, "--deregister-delay needs --register")]
    [InlineData("run --prefix a --format env -- missing", 2, "--format needs --file")]
    [InlineData("run --file a.yaml -- missing", 2, "--endpoints cannot be combined with --file")]
    [InlineData("rollout status a --replicas 0", 2, "at least 1")]
    [InlineData("watch a --prev -- missing", 2, "--prev cannot")]
    [InlineData("watch a -o json -- missing", 2, "--output cannot")]
    [InlineData("watch a b", 2, "after --")]
    [InlineData("watch a/ -- ./missing", 127, "use --prefix 'a/'")]
    [InlineData("lock a -- ./missing", 127, "Cannot run './missing'")]
    public async Task A_mistake_is_reported_before_any_request(string line, int code, string message)
    {
        var run = await CommandRun.OfAsync(["--endpoints", $"127.0.0.1:{LoopbackPorts.Next()}", .. line.Split(' ')]);
        Assert.Contains(message, run.Errors, StringComparison.Ordinal);
        Assert.Equal(code, run.Exit);
    }
}
