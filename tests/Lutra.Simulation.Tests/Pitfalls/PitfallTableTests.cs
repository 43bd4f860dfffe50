using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Lutra.Simulation.Tests.Pitfalls;

/// <summary>
/// Checks that every pitfall in tests/pitfalls.txt has a test that carries its id, and that tests/pitfalls.md lists them. LUTRA_REWRITE=1
/// writes that file.
/// </summary>
public sealed partial class PitfallTableTests
{
    private const string RewriteCommand = "LUTRA_REWRITE=1 dotnet test tests/Lutra.Simulation.Tests --filter FullyQualifiedName~Pitfalls";

    private static readonly string root = Repository.Root();
    private static readonly Pitfall[] pitfalls = [.. ReadList()];
    private static readonly NamedTest[] tests = [.. ReadTests()];

    [Fact]
    public void Every_pitfall_has_a_test_or_a_reason_why_it_has_none()
    {
        Assert.Equal(113, pitfalls.Select(pitfall => pitfall.Id).Distinct().Count());
        Assert.Equal([], pitfalls.Where(pitfall => pitfall.Reason is null && !tests.Any(test => test.Ids.Contains(pitfall.Id))).Select(pitfall => pitfall.Id));
    }

    [Fact]
    public void No_test_claims_a_pitfall_that_is_not_on_the_list() =>
        Assert.Equal([], tests.SelectMany(test => test.Ids.Except(pitfalls.Select(pitfall => pitfall.Id)).Select(id => $"{id}: {test}")));

    [Fact]
    public void The_table_lists_the_tests()
    {
        var path = Path.Combine(root, "tests", "pitfalls.md");
        var expected = Table();
        if (Environment.GetEnvironmentVariable("LUTRA_REWRITE") == "1")
            File.WriteAllText(path, expected);
        else
            Assert.True(File.Exists(path) && File.ReadAllText(path) == expected, $"tests/pitfalls.md is out of date. Write it with: {RewriteCommand}");
    }

    private static string Table()
    {
        var table = new StringBuilder(
            $"""
            # Pitfalls and their tests

            Known pitfalls of Raft and of stores built on it, and the test classes that cover each. The names of the tests begin with the id, as in `E01_…`.
            This file is generated from `pitfalls.txt` and the tests: `{RewriteCommand}`

            | Id | Rule | Tested by |
            | --- | --- | --- |

            """);
        foreach (var pitfall in pitfalls)
        {
            var classes = tests.Where(test => test.Ids.Contains(pitfall.Id)).Select(test => $"`{test.Class}`").Distinct();
            table.Append(CultureInfo.InvariantCulture, $"| {pitfall.Id} | {pitfall.Rule} | {pitfall.Reason ?? string.Join(", ", classes)} |\n");
        }

        return table.ToString();
    }

    private static IEnumerable<Pitfall> ReadList()
    {
        foreach (var line in File.ReadLines(Path.Combine(root, "tests", "pitfalls.txt")).Where(line => !line.StartsWith('#')))
        {
            var columns = line.Split('\t');
            yield return new Pitfall(columns[0], columns[1], columns.Length > 2 ? columns[2] : null);
        }
    }

    // Reads the source code of the tests, because no project can reference all others.
    private static IEnumerable<NamedTest> ReadTests()
    {
        var found = new List<NamedTest>();
        var separator = Path.DirectorySeparatorChar;
        foreach (var path in Directory.EnumerateFiles(Path.Combine(root, "tests"), "*.cs", SearchOption.AllDirectories))
        {
            if (path.Contains($"{separator}obj{separator}", StringComparison.Ordinal) || path.Contains($"{separator}bin{separator}", StringComparison.Ordinal))
                continue;
            foreach (Match match in Method().Matches(File.ReadAllText(path)))
            {
                var name = match.Groups[1].Value;
                var ids = name.Split('_').TakeWhile(word => Id().IsMatch(word)).Where(word => !SimulatorId().IsMatch(word)).ToArray();
                if (ids.Length > 0)
                    found.Add(new NamedTest(Path.GetFileNameWithoutExtension(path), name, ids));
            }
        }

        return found.OrderBy(test => test.ToString(), StringComparer.Ordinal);
    }

    [GeneratedRegex(@"\[(?:Fact|Theory)[^\r\n]*\r?\n(?:\s*\[[^\r\n]*\r?\n)*\s*public (?:async )?(?:void|Task) (\w+)\(")]
    private static partial Regex Method();

    [GeneratedRegex(@"^[A-Z]+\d+$")]
    private static partial Regex Id();

    // The invariants and the kinds of failure in docs/design/simulator.md. Every other id must be that of a pitfall.
    [GeneratedRegex(@"^(?:I\d\d?|P[1267])$")]
    private static partial Regex SimulatorId();

    private sealed record Pitfall(string Id, string Rule, string? Reason);

    private sealed record NamedTest(string Class, string Name, string[] Ids)
    {
        public override string ToString() => $"{Class}.{Name}";
    }
}
