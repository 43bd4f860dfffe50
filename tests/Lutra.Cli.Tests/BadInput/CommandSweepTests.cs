using System.CommandLine;
using Lutra.Cli.Output;
using Lutra.Server;

namespace Lutra.Cli.Tests.BadInput;

/// <summary>
/// Runs every command of the program with every mistake that its description suggests. The result must be exit code 2 and a message, never
/// a stack trace. New commands are included automatically. Its collection runs alone, and is for all classes that
/// change the directory or the variables of the process, or that other tests would slow past a timeout.
/// </summary>
[CollectionDefinition(nameof(CommandSweepTests), DisableParallelization = true)]
[Collection(nameof(CommandSweepTests))]
public sealed class CommandSweepTests
{
    // These run until they are stopped, or ask the user. With a mistake they do not start; otherwise this test skips them.
    private static readonly string[] Endless =
    [
        "serve", "dev", "shell", "demo election", "sim", "bench", "bench kubernetes", "watch", "top", "lease keep-alive", "lease keepalive",
        "completion", "complete", "[complete]", "edit",
    ];

    public static TheoryData<string> Commands => [.. CommandTree.All().Select(one => one.Path)];

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task An_invalid_command_line_is_a_usage_error(string path)
    {
        foreach (var args in CommandTree.Wrong(path, CommandOf(path)))
        {
            var run = await CommandRun.OfAsync(args);
            Check(run, args);
            Assert.True(run.Exit == (int)ExitCode.Usage, $"lutra {CommandRun.Show(args)} ended with {run.Exit}: {run.Errors}{run.Output}");
        }
    }

    [Fact]
    [CheckTier]
    public async Task Unusual_input_ends_with_a_known_exit_code_and_message()
    {
        var directory = Directory.CreateTempSubdirectory("lutra-cli-sweep-");
        var before = Environment.CurrentDirectory;
        try
        {
            // Commands that take an odd text for a file name write it here. Even "../.." stays within the test's directory.
            Environment.CurrentDirectory = directory.CreateSubdirectory("files/two/deep").FullName;
            await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = directory.FullName, BcryptCost = 4, RequestTimeoutMillis = 120_000 });
            await node.WaitUntilReadyAsync();
            await using var server = await LutraServer.StartAsync(node, new LutraServerOptions
            {
                Address = "localhost:0",
                Logging = Microsoft.Extensions.Logging.Abstractions.NullLoggerFactory.Instance,
            });
            foreach (var (path, command) in CommandTree.All().Where(one => one.Command.Subcommands.Count == 0 && !Endless.Contains(one.Path)))
            {
                var hasEndpoints = command.Options.Any(option => option.Name == "--endpoints");
                foreach (var odd in CommandTree.Odd(path, command, $"localhost:{server.Address.Port}"))
                {
                    string[] args = hasEndpoints ? [.. odd, "--endpoints", $"localhost:{server.Address.Port}"] : odd;
                    var run = await CommandRun.OfAsync(args);
                    Check(run, args);
                }
            }
        }
        finally
        {
            Environment.CurrentDirectory = before;
            directory.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("--id", "0", "-1", "a b", "../x", "01", "99999999999999999999", "")]
    [InlineData("--addr", "nonsense", "localhost:99999", "localhost:", ":x", "host:1:2", "[::1", "")]
    [InlineData("--peers", "=", "1=", "1=localhost", "localhost:99999", "1=localhost:1,1=localhost:2", "0=localhost:1")]
    [InlineData("--cluster", "", "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx")]
    [InlineData("--join", "maybe", "2")]
    [InlineData("--sync", "maybe", "2")]
    [InlineData("--interactive", "maybe", "2")]
    [InlineData("--insecure-listen", "maybe", "2")]
    [InlineData("--port", "", "0", "-1", "x", "65536", "1.5")]
    [InlineData("--raft-addr", "nonsense", "localhost:99999", "")]
    [InlineData("--peer-addr", "nonsense", "localhost:99999", "")]
    [InlineData("--listen", "nonsense", "localhost:99999", "")]
    [InlineData("--heartbeat-interval", "", "0", "-1", "abc", "1.5", "99999999999")]
    [InlineData("--election-timeout", "", "0", "-1", "abc", "100", "99999999999")]
    [InlineData("--request-timeout", "", "0", "-1", "abc", "99999999999")]
    [InlineData("--max-request-bytes", "", "0", "-1", "abc", "99999999999")]
    [InlineData("--memtable-size", "", "0", "-1", "abc", "99999999999")]
    [InlineData("--segment-size", "", "0", "-1", "abc", "99999999999")]
    [InlineData("--backup-to", "", "ftp://host/path", "s3//bucket/prefix")]
    [InlineData("--backup-key-file", "without-a-destination")]
    [InlineData("--log-format", "", "xml")]
    [InlineData("--config", "/nonexistent/file")]
    [InlineData("--dir", "")]
    public async Task An_invalid_option_value_stops_the_start_and_is_named(string option, params string[] values)
    {
        var directory = Directory.CreateTempSubdirectory("lutra-cli-sweep-");
        try
        {
            foreach (var value in values)
            {
                string[] args = ["serve", $"{option}={value}", .. option == "--dir" ? Array.Empty<string>() : ["--dir", Path.Combine(directory.FullName, "data")]];
                var run = await CommandRun.OfAsync(args);
                Check(run, args);
                Assert.True(run.Exit == (int)ExitCode.Usage, $"lutra {CommandRun.Show(args)} ended with {run.Exit}: {run.Errors}");
                Assert.Contains(option == "--raft-addr" ? "-addr" : option == "--config" ? "/nonexistent/file" : option, run.Errors, StringComparison.Ordinal);
            }
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("2", "keys", "--prefix=", "--count")]
    [InlineData("found", "get", "--output=json", "--", "--key")]
    [InlineData("found", "get", "--output=json", "-5")]
    [InlineData("--key", "keys", "--values=false")]
    public async Task Unusual_but_valid_arguments_work(string expected, params string[] args)
    {
        var directory = Directory.CreateTempSubdirectory("lutra-cli-sweep-");
        try
        {
            await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = directory.FullName, BcryptCost = 4, RequestTimeoutMillis = 120_000 });
            await node.WaitUntilReadyAsync();
            await node.PutAsync("--key", "found");
            await node.PutAsync("-5", "found");
            await using var server = await LutraServer.StartAsync(node, new LutraServerOptions
            {
                Address = "localhost:0",
                Logging = Microsoft.Extensions.Logging.Abstractions.NullLoggerFactory.Instance,
            });
            var run = await CommandRun.OfAsync([args[0], "--endpoints", $"localhost:{server.Address.Port}", .. args[1..]]);
            Assert.True(run.Exit == 0, run.Errors);
            Assert.Contains(expected, run.Output, StringComparison.Ordinal);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("get", "--key")]
    [InlineData("del", "a", "--yes=maybe")]
    [InlineData("put", "a", "-b")]
    public async Task An_unknown_option_is_never_taken_for_a_key_or_value(params string[] args)
    {
        var run = await CommandRun.OfAsync(args);
        Assert.Equal((int)ExitCode.Usage, run.Exit);
        Assert.Contains(args[^1], run.Errors, StringComparison.Ordinal);
        Assert.Contains("--help", run.Errors, StringComparison.Ordinal);
    }

    private static Command CommandOf(string path) => CommandTree.All().Single(one => one.Path == path).Command;

    private static void Check(CommandRun run, string[] args)
    {
        var said = $"lutra {CommandRun.Show(args)} ended with {run.Exit}: {run.Errors}";
        Assert.True(Enum.IsDefined((ExitCode)run.Exit), said);
        Assert.False(run.Errors.Contains("   at ", StringComparison.Ordinal) || run.Errors.Contains("Exception", StringComparison.Ordinal), said);
        Assert.False(run.Errors.Contains("as expected type", StringComparison.Ordinal), $"{said} (it names a .NET type)");
        Assert.True(run.Exit == 0 || run.Errors.Length > 10 || run.Exit == (int)ExitCode.NotFound, $"{said} (it says nothing)");
    }
}
