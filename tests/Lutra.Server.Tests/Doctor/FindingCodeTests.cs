using System.Text.RegularExpressions;

namespace Lutra.Server.Tests.Doctor;

/// <summary>Compares the codes of findings in the source with those that the manual explains.</summary>
public sealed partial class FindingCodeTests
{
    [Fact]
    public void Every_code_has_one_row_with_its_level_and_meaning_and_every_row_a_code()
    {
        var manual = File.ReadAllText(Path.Combine(Repository.Root(), "docs/reference/doctor.md"));
        var inSource = Creations().Select(each => each.Code).ToHashSet();

        Assert.NotEmpty(inSource);
        Assert.Equal(inSource.Order(StringComparer.Ordinal), Codes(Row(), manual).Order(StringComparer.Ordinal));
    }

    /// <summary>The code of each finding that the source creates, and the source after it.</summary>
    internal static IEnumerable<(string Code, string After)> Creations() =>
        from file in Directory.EnumerateFiles(Path.Combine(Repository.Root(), "src/Lutra.Server/Doctor/Checks"))
            .Append(Path.Combine(Repository.Root(), "src/Lutra.Cli/Commands/Status/SeparateClusters.cs"))
            .Append(Path.Combine(Repository.Root(), "src/Lutra.Cli/Commands/Certificates/ServedCertificates.cs"))
        let source = File.ReadAllText(file)
        from found in Creation().Matches(source)
        select (found.Groups[1].Value, source[(found.Index + found.Length)..]);

    private static IEnumerable<string> Codes(Regex pattern, string text) => pattern.Matches(text).Select(found => found.Groups[1].Value);

    // The first argument of a finding, or the first item of a tuple from which one is made.
    [GeneratedRegex(@"(?:new Finding|=>\s+new|=> )\(\s*""(\w+)"",")]
    private static partial Regex Creation();

    [GeneratedRegex(@"^\| `(\w+)` \|[^|]+\| (?:problem|warning|note) \| [^|]{20,} \|$", RegexOptions.Multiline)]
    private static partial Regex Row();
}
