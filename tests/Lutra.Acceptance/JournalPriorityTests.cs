using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance;

/// <summary>A pipe stands in for the journal's socket here. tests/hosts has the real journal.</summary>
public sealed class JournalPriorityTests : IDisposable
{
    private const string ErrorId = "$(stat -L -c %d:%i /proc/$$/fd/2)";
    private const string OutputId = "$(stat -L -c %d:%i /proc/$$/fd/1)";

    private readonly ProcessFolder folder = new();

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData(ErrorId, "<3>")]
    [InlineData(OutputId, "")]
    [InlineData("1" + ErrorId, "")]
    public async Task Each_line_of_an_error_has_a_priority_only_if_the_variable_names_its_stream(string journal, string prefix)
    {
        var run = await RunAsync(journal, "serve", "--log-level=two\nlines");
        Assert.Matches($"^{prefix}Error: .*two\n{prefix}lines", run.StandardError);
    }

    [Theory]
    [InlineData("plain", @"\d{4}-")]
    [InlineData("json", @"\{")]
    public async Task The_log_has_priorities_and_keeps_its_format(string format, string beginning)
    {
        var run = await RunAsync(
            ErrorId, "serve", $"--dir={folder.Path}", $"--port={LoopbackPorts.Next()}", $"--log-format={format}", "--until-input-ends");
        Assert.Matches("(?m)^<4>.*ETCD_LISTEN_CLIENT_URLS is ignored", run.StandardError);
        Assert.Matches("(?m)^<6>.*Listening on", run.StandardError);
        Assert.All(run.StandardError.Trim().Split('\n'), line => Assert.Matches($"^<[46]>{beginning}", line));
    }

    [Theory]
    [InlineData("stdout")]
    [InlineData("stdout,stderr")]
    public async Task Of_several_outputs_only_the_journal_gets_priorities(string outputs)
    {
        var file = Path.Combine(folder.Path, "node.log");
        var clients = $"http://127.0.0.1:{LoopbackPorts.Next()}";
        var run = Start(
            OutputId, "etcd", $"--data-dir={folder.Path}", $"--listen-client-urls={clients}", $"--advertise-client-urls={clients}",
            $"--listen-peer-urls=http://127.0.0.1:{LoopbackPorts.Next()}", $"--log-outputs={outputs},{file}");
        await run.UntilOutputAsync("Listening on");
        run.Terminate();
        await run.ExitedAsync(TimeSpan.FromMinutes(3));

        Assert.Single(run.StandardOutput.Split('\n'), line => line.Contains("Listening on", StringComparison.Ordinal));
        Assert.Matches("(?m)^<6>\\{\"level\":\"info\".*Listening on", run.StandardOutput);
        Assert.DoesNotMatch("(?m)^<", File.ReadAllText(file) + run.StandardError);
    }

    // The variable causes a warning of "serve".
    private LutraProcess Start(string journal, params string[] arguments) => folder.Add(LutraProcess.Under(
        [
            "env", arguments[0] == "serve" ? "ETCD_LISTEN_CLIENT_URLS=unused" : "UNUSED=",
            "sh", "-c", $"export JOURNAL_STREAM={journal}; exec \"$@\"", "sh",
        ],
        arguments));

    private async Task<LutraProcess> RunAsync(string journal, params string[] arguments)
    {
        var run = Start(journal, arguments);
        run.EndInput();
        await run.ExitedAsync(TimeSpan.FromMinutes(3));
        return run;
    }
}
