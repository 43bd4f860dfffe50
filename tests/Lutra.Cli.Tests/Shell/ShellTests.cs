using Lutra.Cli.Commands.Shell;
using Lutra.Cli.Commands.Shell.Editing;
using Lutra.Cli.Output;

namespace Lutra.Cli.Tests.Shell;

/// <summary>The shell on its own node, with lines from a pipe.</summary>
public sealed class ShellTests : IAsyncLifetime
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-shell-").FullName;
    private LutraNode node = null!;

    public async ValueTask InitializeAsync()
    {
        node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = folder, RequestTimeoutMillis = 120_000 });
        await node.WaitUntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public void The_client_shell_prints_results_with_keys() => Assert.Equal(
        ["OK", "name = an otter", "OK", "Error: key not found", "No data"],
        RunLines("put name 'an otter'\nget name\ndelete name\nget name\ngetall\n", out _));

    [Fact]
    public void The_node_prompt_prints_bare_values() => Assert.Equal(
        ["Success", "KnociDB", "Current node is Leader", "Cluster members:", "  Node 1: localhost:2379 (leader)", "Success", "Error: key not found in database"],
        RunLines("PUT name KnociDB\nGet name\nleader\nmembers\ndelete name\nget name\n", out _, ShellWording.Node));

    [Fact]
    public void Redis_style_commands_work() => Assert.Equal(
        ["OK", "OK", "(integer) 2", "PONG", "a b", "(integer) 2", "OK", "QUEUED", "QUEUED", "OK", "OK", "c = 1", "OK", "QUEUED", "OK"],
        RunLines("SET a 1\nSET b 2\nEXISTS a b x\nPING\nECHO a b\nDEL a b x\nBEGIN\nSET c 1\nGET c\nCOMMIT\nBEGIN\nSET c 2\nDISCARD\n", out _));

    [Theory]
    [InlineData("get nothing\nput a b\n", 3)]
    [InlineData("put a\n", 2)]
    [InlineData("fetch a\n", 2)]
    [InlineData("put a b\nget a\n", 0)]
    [InlineData("begin\nput a b\n", 1)]
    [InlineData("put a 'b\n", 2)]
    [InlineData("txn if 'exists a' then 'get a'\n", 4)]
    [InlineData("", 0)]
    public void The_exit_code_is_that_of_the_first_failed_command(string lines, int code)
    {
        RunLines(lines, out var ended);
        Assert.Equal(code, (int)ended);
    }

    [Fact]
    public void Unknown_commands_and_wrong_arguments_show_the_usage()
    {
        var said = RunLines("fetch a\nput a b c d\n\u0007\n", out _);
        Assert.StartsWith("Unknown command. Available commands: get, put, delete, getall, status, exit", said[0], StringComparison.Ordinal);
        Assert.StartsWith("Usage: put <key> <value>", said[2], StringComparison.Ordinal);
        Assert.Equal("Unknown command, type 'help' for assistance", RunLines("fetch a\n", out _, ShellWording.Node)[0]);
        Assert.Equal("  in line 2: put a b c d", said[3]);
    }

    [Fact]
    public void Values_keep_JSON_apostrophes_and_hash_signs() => Assert.Equal(
        ["OK", "OK", "OK", "a = it's", "b = {\"debug\":true}", "c = #ff0000"],
        RunLines("# don't run this twice\nput a it's\nput b {\"debug\":true}\nput c #ff0000   # a colour\ngetall\n", out _));

    [Fact]
    public void A_refused_line_ends_a_transaction()
    {
        var output = RunLines("begin\nput from 90\nput to one hundred\ncommit\ngetall\n", out var code);
        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("Error: nothing was committed, because a command of the transaction was refused", output);
        Assert.Equal("No data", output[^1]);
        Assert.Equal(["OK", "QUEUED", "OK", "OK", "to = 100"], RunLines("begin\nput to 100\ncommit\ngetall\n", out _));
    }

    [Fact]
    public void A_quoted_value_may_span_lines() =>
        Assert.Equal(["OK", "poem = one\\x0atwo"], RunLines("put poem \"one\ntwo\"\nget poem\n", out _));

    [Fact]
    public void An_asynchronous_put_prints_a_ticket_and_later_its_result()
    {
        var said = RunLines("put a 1\nput '' 2\n", out var code, waits: false);
        Assert.Equal(["Ticket 1", "Ticket 2"], said.Where(line => !line.Contains(':')));
        Assert.StartsWith("Ticket 1: OK (revision 2)", Assert.Single(said, line => line.StartsWith("Ticket 1:", StringComparison.Ordinal)), StringComparison.Ordinal);
        Assert.True(Array.IndexOf(said, "Ticket 1") < Array.FindIndex(said, line => line.StartsWith("Ticket 1:", StringComparison.Ordinal)));
        Assert.Single(said, line => line.StartsWith("Error: ticket 2:", StringComparison.Ordinal));
        Assert.Equal(ExitCode.Usage, code);
    }

    [Fact]
    public void Commands_after_exit_are_not_run() => Assert.Equal(["OK", "Goodbye!"], RunLines("put a b\nexit\nget a\n", out _));

    [Fact]
    public void Every_command_handles_unusual_arguments()
    {
        var names = RunLines("help\n", out _).Select(line => line.Trim().Split(' ')[0]).Where(name => name is not ("exit" or "help")).ToArray();
        Assert.True(names.Length > 10);
        foreach (var name in names)
        {
            var said = RunLines($"{name} \u0000 ☃ '' x y z\n{name} {new string('x', 100_000)}\n{name}\n", out _);
            Assert.DoesNotContain(said, line => line.Contains("Exception", StringComparison.Ordinal) || line.Contains("   at ", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Every_command_has_a_help_page_that_fits_80_columns()
    {
        foreach (var line in RunLines("help\n", out _).Where(line => line.StartsWith("  ", StringComparison.Ordinal)))
        {
            var name = line.Trim().Split(' ')[0];
            var said = string.Join('\n', RunLines($"help {name}\n", out var code)).Split('\n');
            Assert.Equal(ExitCode.Ok, code);
            Assert.StartsWith(name, said[0], StringComparison.Ordinal);
            Assert.All(said, each => Assert.True(each.Length <= 80, each));
            Assert.True(said.Length > 2 || name == "help", name);
        }
    }

    [Fact]
    public async Task Tab_completes_commands_and_quotes_keys_if_needed()
    {
        await node.PutAsync("animal/otter", "1");
        await node.PutAsync("a name", "2");
        var shell = new ShellContext(ShellWording.Client, new Lines(), _ => node) { Client = node };
        var completion = new ShellCompletion(new Interpreter(shell, []), shell);
        Assert.Equal(["get", "getall"], completion.Complete("ge").Words);
        Assert.Equal(["animal/otter"], completion.Complete("get an").Words);
        Assert.Equal(["\"a name\"", "animal/otter"], completion.Complete("get a").Words);
        Assert.Equal(["\"a name\""], completion.Complete("get \"a ").Words);
        Assert.Empty(completion.Complete("leader a").Words);
        Assert.Equal(["transfer"], completion.Complete("leader t").Words);
        Assert.Equal(["get", "getall"], completion.Complete("help ge").Words);
        Assert.Equal(4, completion.Complete("get an").Start);
    }

    [Fact]
    public async Task A_watch_prints_changes_until_it_is_stopped()
    {
        var said = new Lines();
        var interpreter = new Interpreter(new ShellContext(ShellWording.Client, said, _ => node) { Client = node }, []);
        await interpreter.RunAsync("watch a*", CancellationToken.None);
        await node.PutAsync("b", "0");
        await node.PutAsync("an", "otter");
        await node.DeleteAsync("an");
        await Poll.UntilAsync(() => said.All.Length >= 3, () => string.Join('\n', said.All));
        Assert.Equal(["[1] an = otter (revision 3)", "[1] an deleted (revision 4)"], said.All[1..]);
        Assert.Equal(ExitCode.Ok, await interpreter.RunAsync("unwatch 1", CancellationToken.None));
        Assert.Equal(ExitCode.NotFound, await interpreter.RunAsync("unwatch 1", CancellationToken.None));
    }

    [Fact]
    public void On_a_terminal_results_appear_below_the_command()
    {
        var terminal = new ScriptedTerminal(60, Keys.Text("put a b\nget a\nexit\n"));
        ShellSession.On(Setup(ShellWording.Client, true), terminal, new History(null)).Run(CancellationToken.None);
        Assert.Equal(["hello", "lutra> put a b", "OK", "lutra> get a", "a = b", "lutra> exit", "Goodbye!"], terminal.Screen.Where(row => row.Length > 0));
    }

    private string[] RunLines(string lines, out ExitCode code, ShellWording? wording = null, bool waits = true)
    {
        var said = new Lines();
        using var input = new StringReader(lines);
        code = ShellSession.On(Setup(wording ?? ShellWording.Client, waits), input, said).Run(CancellationToken.None);
        return said.All;
    }

    private ShellSession.Setup Setup(ShellWording wording, bool waits) => new(node, wording, _ => node, ["hello"], waits);
}
