using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Tests.BadInput;

/// <summary>What a user has learned from one command holds for its siblings, and a wrong guess leads to the right one.</summary>
public sealed class VocabularyTests
{
    private static readonly string[] SharedNames =
    [
        "--prefix", "--from", "--to", "--at", "--time", "--revision", "--from-revision", "--to-revision", "--since", "--until", "--yes",
        "-y", "--dry-run",
    ];

    [Fact]
    public void Shared_options_come_from_the_shared_types()
    {
        var own = CommandTree.All().SelectMany(one => one.Command.Options
            .Where(option => option.Aliases.Append(option.Name).Intersect(SharedNames).Any() && !IsShared(option))
            .Select(option => $"{one.Path} {option.Name}"));

        // These are other ideas: destinations, a switch for two names, and the layers of an environment.
        Assert.Equal(
            ["apply --prefix", "bench kubernetes --prefix", "cp --prefix", "mv --prefix", "recover --to", "run --prefix"],
            own.Order(StringComparer.Ordinal));

        static bool IsShared(Option option) => option is MomentOption
            || option.GetType().DeclaringType == typeof(KeySelection) || option.GetType().DeclaringType == typeof(Confirmation);
    }

    [Theory]
    [InlineData("stauts", "mean lutra status?")]
    [InlineData("--user u:p member lsit", "mean lutra member list?")]
    [InlineData("lease timetolive 1", "mean lutra lease get?")]
    [InlineData("restore", "lutra backup restore or lutra snapshot restore?")]
    [InlineData("kv get a", "without kv")]
    [InlineData("--yes nonsense del", "no command \"lutra nonsense\". Commands:")]
    [InlineData("get --prefx a", "mean --prefix?")]
    [InlineData("get a --rev=3", "mean --at?")]
    [InlineData("--usr=u:secret get a", "no option --usr. Did you mean --user?")]
    [InlineData("del app/ -recurse", "mean --prefix?")]
    [InlineData("history --since 1", "mean --from?")]
    [InlineData("del --since", "put -- before it")]
    [InlineData("get a --if-absent", "have it: put.")]
    [InlineData("get a b", "use --from and --to")]
    [InlineData("watch --prefix=app/ --from a", "a prefix cannot be combined")]
    [InlineData("get a -o jsno", "mean json?")]
    [InlineData("get a --transport rset", "mean rest?")]
    [InlineData("backup export missing --time 1402", "must be a time")]
    public async Task A_wrong_guess_is_refused_with_advice(string line, string advice)
    {
        var run = await CommandRun.OfAsync(line.Split(' '));
        Assert.Equal((2, ""), (run.Exit, run.Output));
        Assert.Contains(advice, run.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("history app/", 0, "", "use --prefix 'app/'")]
    [InlineData("diff it's/ --from 1", 0, "", @"use --prefix 'it'\''s/'")]
    [InlineData("diff a\\\n/ --from 1", 0, "", @"use --prefix $'a\\\x0a/'")]
    [InlineData("keys --to 2026-03-14T13:02:00Z", 0, "", "taken for a key. For a time or a revision, use --at.")]
    [InlineData("del --from 1h --dry-run --yes", 0, "2", "taken for a key")]
    [InlineData("del app/ --dry-run", 3, "0", "names one key")]
    [InlineData("del --prefix app/ --dry-run", 0, "2", "Would delete 2 keys with the prefix 'app/'")]
    [InlineData("compact 3 --dry-run", 0, "3", "Would compact")]
    [InlineData("compact 9 --dry-run", 1, "", "future")]
    [InlineData("del --from --dry-run --yes", 2, "", "--from needs a value")]
    [InlineData("del --from=--dry-run --dry-run", 0, "2", "from the key '--dry-run'")]
    [InlineData("export missing/", 2, "", "use --prefix 'missing/'")]
    [InlineData("keys --from app/b", 0, "app/b", "")]
    [InlineData("keys app/ --at 2", 0, "app/a", "")]
    [InlineData("keys --revision 0 --count", 0, "2", "")]
    [InlineData("--local get --prefix app/ --limit 1", 0, "app/a\t1\t2", "")]
    [InlineData("diff --from 2 --to 3", 0, "created\tapp/b\t\t2", "")]
    public async Task Notes_go_to_standard_error_and_previews_change_nothing(string line, int exit, string output, string note)
    {
        await using var served = await ServedNode.StartAsync();
        await served.Node.PutAsync("app/a", "1");
        await served.Node.PutAsync("app/b", "2");
        string[] common = ["-o", "plain", "-s", served.Address, "--timeout", "60"];

        var run = await CommandRun.OfAsync([.. line.Split(' '), .. common]);

        Assert.Equal((exit, output, note.Length == 0), (run.Exit, run.Output.Trim(), run.Errors.Length == 0));
        Assert.Contains(note, run.Errors, StringComparison.Ordinal);
        Assert.Equal(3, served.Node.Revision.Value);
        Assert.Equal(0, (await CommandRun.OfAsync(["keys", "--at", "2", .. common])).Exit);
    }

    [Fact]
    public async Task Help_for_a_mistyped_command_names_the_nearest() =>
        Assert.Contains("mean lutra status?", (await CommandRun.OfAsync(["help", "stauts"])).Errors, StringComparison.Ordinal);

    [Fact]
    public async Task A_key_as_JSON_has_its_lease()
    {
        await using var served = await ServedNode.StartAsync();
        var put = await served.Node.PutAsync("a", "1", TimeSpan.FromHours(1));
        var run = await CommandRun.OfAsync(["get", "a", "-o", "json", "-s", served.Address, "--timeout", "60"]);
        Assert.Equal(put.Lease, (long?)JsonNode.Parse(run.Output)!["lease"]);
    }
}
