using System.Text;
using Lutra.Cli.Output;
using Lutra.Settings.Diffs;

namespace Lutra.Cli.Tests.Changes;

public sealed class ValueDiffTests
{
    [Theory]
    [InlineData("a", "a", "")]
    [InlineData("", "a\nb\n", "1+[a]|2+[b]")]
    [InlineData("host: db1.eu\nport: 1\n", "host: db2.us\nport: 1\n", "1-host: [db1.eu]|1+host: [db2.us]|2 port: 1")]
    [InlineData("a\r\nb\r\n", "a\r\nc\r\n", "1 a|2-[b]|2+[c]")]
    [InlineData("a\nb\n", "a\r\nb\r\n", "Line endings change from LF to CRLF.")]
    [InlineData("a", "a\n", "A newline at the end is added.")]
    [InlineData("\ufeffa", "a", "A byte order mark is removed.")]
    [InlineData("a b", "a\u00a0b", @"1-a[ ]b|1+a[\u00a0]b|Only white space differs.")]
    [InlineData("a", "a\e\u202e", @"1-a[]|1+a[\x1b\u202e]")]
    [InlineData("a\0b", "a\0cd", "Binary values: 3 -> 4 bytes, first difference at offset 2.")]
    [InlineData("hunter2", "lutra:jwe:abc", "Encrypted values are not compared: plain text -> encrypted.")]
    public void Shows_what_changed(string before, string after, string expected) => Assert.Equal(expected, Show(Diff(before, after)));

    [Theory]
    [InlineData("DB_PASSWORD: a b\npool: 1", "1 DB_PASSWORD: ***|2-pool: [1]")]
    [InlineData("""{"apiKey":"a\"b","pool":1}""", """{"apiKey":"****","pool":[2]}""")]
    [InlineData("Pwd=abc;Pool=1", "Pwd=***;Pool=[2]")]
    [InlineData("amqp://shop:abc@mq/1", "amqp://shop:***@mq/[2]")]
    [InlineData("token: 1", "1-token: [*]|1+token: [*]")]
    [InlineData("\ufefftoken: |\r\n  a1\r\npool: 1", "2+  [**]|3+pool: [2]")]
    public void Passwords_in_and_beside_a_change_can_be_masked(string before, string expected)
    {
        var after = before.Replace('1', '2');
        Assert.Contains(expected, Show(Diff(before, after, maskedKey: "file")), StringComparison.Ordinal);
        Assert.DoesNotContain('*', Show(Diff(before, after, DiffLimits.None)));
    }

    [Fact]
    public void Distant_changes_of_a_long_text_have_their_own_context()
    {
        var diff = Diff(Join(50_000, line => $"l{line}\n"), Join(50_000, line => line is 5 or 49_999 ? "" : $"l{line}\n"));
        Assert.Equal(2, diff.Hunks.Count);
        Assert.Equal("2 l2|3 l3|4 l4|5-[l5]|5 l6|6 l7|7 l8|49995 l49996|49996 l49997|49997 l49998|49999-[l49999]|49998 l50000", Show(diff));
    }

    [Fact]
    public void Fields_of_minified_JSON_are_shown_with_their_names()
    {
        var diff = Diff(Join(30_000, at => $"\"f{at}\":30,"), Join(30_000, at => $"\"f{at}\":{(at is 90 or 29_000 ? 45 : 30)},"));
        Assert.Matches("""\|1\+….{24}"f90":\[45\].{30}….{21}"f29000":\[45\].{30}…$""", Show(diff));
        Assert.Matches("""^….*"f90":30.* -> ….*"f90":45.*\(and more\)$""", DiffView.Excerpt(diff));
    }

    [Fact]
    public void A_change_within_a_long_word_is_found()
    {
        var word = new string('a', 5000);
        Assert.Matches(@"\+…a{30}\[y\]a{30}…$", Show(Diff($"{word}x{word}", $"{word}y{word}")));
    }

    [Fact]
    public void Unrelated_values_get_a_summary()
    {
        var random = new Random(1);
        var diff = Diff(random.GetString("abcdefghijklmnop \n", 1 << 20), random.GetString("abcdefghijklmnop \n", 1 << 20));
        Assert.StartsWith("The values have little in common: 1048576 -> 1048576 bytes", Show(diff), StringComparison.Ordinal);
    }

    [Fact]
    public void A_replacement_beyond_the_limit_shows_both_sides()
    {
        var diff = Diff("a\nb\nc", "xxxxx\ny\nz", new DiffLimits(Lines: 2, LineLength: 3));
        Assert.Equal(("1-[a]|1+[xxx]…", true, 3, 3), (Show(diff), diff.IsCut, diff.Removed, diff.Added));
    }

    [Theory]
    [InlineData(30, 3)]
    [InlineData(5000, 5000)]
    [InlineData(60_000, 20)]
    public void The_lines_turn_the_old_value_into_the_new_one(int count, int kinds)
    {
        var random = new Random(count);
        string[] before = [.. Enumerable.Range(0, count).Select(_ => $"{random.Next(kinds)}")];
        string[] after = [.. before.SelectMany(line => random.Next(9) switch { 0 => [], 1 => [line, "1"], _ => new[] { line } })];
        var lines = Diff(string.Join('\n', before), string.Join('\n', after), DiffLimits.None).Hunks.SelectMany(hunk => hunk).ToArray();

        var removed = lines.Where(line => line.Sign == '-').Select(line => line.Number - 1).ToHashSet();
        var patched = before.Where((_, index) => !removed.Contains(index)).ToList();
        foreach (var line in lines.Where(line => line.Sign == '+'))
            patched.Insert(line.Number - 1, string.Concat(line.Parts.Select(part => part.Text)));
        Assert.Equal(after, patched);
    }

    [Fact]
    public void Every_difference_is_reported_in_whole_printable_characters()
    {
        var random = new Random(Seeded.Seed());
        string[] pieces = ["a", " ", "\n", "\r", "\r\n", "\ufeff", "\e", "😀", "😁", Join(70, _ => "😀")];
        var strict = new UTF8Encoding(false, throwOnInvalidBytes: true);
        for (var round = 0; round < 5000; round++)
        {
            var before = string.Concat(random.GetItems(pieces, random.Next(6)));
            var after = string.Concat(random.GetItems(pieces, random.Next(6)));
            var diff = Diff(before, after, new DiffLimits(4, 51));
            var shown = Show(diff) + DiffView.Excerpt(diff);
            Assert.Equal(before == after, strict.GetByteCount(shown) == 0);
            Assert.DoesNotContain(shown, char.IsControl);
        }
    }

    private static string Join(int count, Func<int, string> piece) => string.Concat(Enumerable.Range(1, count).Select(piece));

    private static ValueDiff Diff(string before, string after, DiffLimits? limits = null, string? maskedKey = null) =>
        ValueDiff.Of(Encoding.UTF8.GetBytes(before), Encoding.UTF8.GetBytes(after), limits, maskedKey);

    private static string Show(ValueDiff diff) => string.Join('|', diff.Hunks.SelectMany(hunk => hunk).Select(Show).Concat(diff.Notes));

    private static string Show(DiffLine line) => $"{line.Number}{line.Sign}"
        + string.Concat(line.Parts.Select(part => part.Kind == DiffPartKind.Changed ? $"[{part.Text}]" : part.Text));
}
