using System.Reflection;
using System.Text.RegularExpressions;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Tests.Options;

/// <summary>A program that embeds a library has no command line, so the library's messages must not tell it to pass a flag.</summary>
public sealed partial class LibraryMessageTests
{
    private static readonly string[] runTheCommandLine = ["Lutra.Cli", "Lutra.Aspire.Hosting", "Lutra.Simulation"];

    private static readonly string[] spellFlags =
    [
        // The names themselves, and the help of lutra serve.
        "OptionTable.cs", "OptionNames.cs", "OptionInfo.cs",

        // The options of lutra serve, to be pasted.
        "JoinAdvice.cs",

        // Concern only members that run lutra etcd, and have a whole command of etcdctl.
        "AddressCheck.cs", "PeerUrlCheck.cs",

        // The name of the CA that lutra serve generates.
        "CertificateInUse.cs",
    ];

    private static readonly (string File, string Text)[] lines =
    [
        .. from project in Directory.GetDirectories(Path.Combine(Repository.Root(), "src"))
           where !runTheCommandLine.Contains(Path.GetFileName(project))
           from file in Directory.GetFiles(project, "*.cs", SearchOption.AllDirectories)
           where Path.GetRelativePath(project, file).Split(Path.DirectorySeparatorChar)[0] is not ("obj" or "bin")
           where !spellFlags.Contains(Path.GetFileName(file))
           from line in File.ReadLines(file)
           where !line.TrimStart().StartsWith("//", StringComparison.Ordinal)
           select (Path.GetFileName(file), line.Trim()),
    ];

    [Fact]
    [CheckTier]
    public void No_library_spells_a_flag_outside_of_a_whole_command() =>
        Assert.All(lines, line => Assert.False(SpellsFlag(line.Text), $"Look the option up in {nameof(OptionNames)}."));

    [Theory]
    [InlineData("""throw new TlsException("Specify the CA with --cacert.");""", true)]
    [InlineData("""Refuse($"{why} (--cert and --key)");""", true)]
    [InlineData("""Add("Run 'lutra compact', or raise --quota.");""", true)]
    [InlineData("Raise --quota on all nodes.", true)]
    [InlineData("Add(OptionTable.Quota.Flag);", true)]
    [InlineData("""Add("Run 'lutra compact --keep 1000'.", "lutra compact --keep 1000");""", false)]
    [InlineData("return --count == 0 ? leases[--count] : null;", false)]
    public void The_search_tells_advice_from_commands_and_code(string line, bool expected) => Assert.Equal(expected, SpellsFlag(line));

    [Fact]
    public void Every_option_that_a_library_names_has_a_property()
    {
        var named = lines.SelectMany(line => Lookup().Matches(line.Text)).Select(found => found.Groups[1].Value).Distinct().ToArray();
        Assert.Contains(nameof(OptionTable.Quota), named);
        var rows = named.Select(name => typeof(OptionTable).GetField(name, BindingFlags.Public | BindingFlags.Static)?.GetValue(null));
        Assert.Empty(rows.OfType<OptionInfo>().Where(option => (option.Property ?? option.Setting) is null).Select(option => option.Key));
    }

    private static bool SpellsFlag(string line) => Flag().IsMatch(Command().Replace(line, "\""));

    [GeneratedRegex("""["'(]lutra [^"')]*""")]
    private static partial Regex Command();

    // A flag after a quote or a word, which a decrement is not; or a lookup that ignores the host's vocabulary.
    // The subject of a finding is an identifier, which is the same in every host.
    [GeneratedRegex(
        """(".*|\w(?<!return) )(?<!-)--[a-z][a-z-]*\b|(?<!"setting_differs", )OptionTable\.\w+\.Flag|OptionNames\.(Serve|Etcd)\[""")]
    private static partial Regex Flag();

    // Reading the value does not name the option.
    [GeneratedRegex(@"(?<!\b(?:Get|Find|Has)\()OptionTable\.(\w+)")]
    private static partial Regex Lookup();
}
