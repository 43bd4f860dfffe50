namespace Lutra.Cli.Tests.BadInput;

[Collection(nameof(CommandSweepTests))]
public sealed class FirstGuessTests
{
    [Theory]
    [InlineData("cp -r a b", "lutra cp FOLDER/ OTHER/", false)]
    [InlineData("mv a b --force", "--overwrite", false)]
    [InlineData("RENAME a b", "lutra mv", false)]
    [InlineData("put a b EX 10", "--ttl", false)]
    [InlineData("get --prefx a", "mean --prefix?", false)]
    [InlineData("revert a --before 1", "mean --to?", true)]
    [InlineData("del --keys a", "lutra del --prefix", true)]
    [InlineData("get a/ --prefix --keys-only", "lutra keys PREFIX", false)]
    [InlineData("get", "lutra get name", true)]
    [InlineData("diff a", "lutra diff name --from 42", true)]
    [InlineData("diff a/ b/ --from 1", "cannot be combined", true)]
    [InlineData("history -p -o json", "cannot be combined", true)]
    [InlineData("diff a/ b/ --at 3", "OTHER/ --to TIME", false)]
    [InlineData("get a --format yaml", "needs --prefix", true)]
    [InlineData("put a b --if-absent --if-revision 3", "cannot be combined", true)]
    [InlineData("lock a --show --ttl 5", "cannot be combined", true)]
    [InlineData("grep blue", "lutra search TEXT", false)]
    [InlineData("undo", "lutra history", true)]
    [InlineData("undo HEAD", "lutra undo 42", true)]
    public async Task A_refused_line_has_examples_unless_the_suggestion_is_sure(string line, string said, bool hasExamples)
    {
        var run = await CommandRun.OfAsync(line.Split(' '));
        Assert.Equal((2, "", hasExamples), (run.Exit, run.Output, run.Errors.Contains("Examples:", StringComparison.Ordinal)));
        Assert.Contains(said, run.Errors, StringComparison.Ordinal);
    }
}
