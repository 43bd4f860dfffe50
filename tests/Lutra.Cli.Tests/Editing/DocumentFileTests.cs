using System.Text;
using Lutra.Cli.Documents;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Tests.Editing;

public sealed class DocumentFileTests
{
    [Theory]
    [InlineData("a: no\r\nb: 010 # c\r\nc: 1.10\r\nd: ~\r\ne: 'null'\r\nf: !!str null", "a=no|b=010|c=1.10|e=null|f=null")]
    [InlineData("---\na: |\r\n  one\r\n  two\r\nb: [x, {y: z}]\n---\n", "a=one\ntwo\n|b/0=x|b/1/y=z")]
    [InlineData("a: &a {x: 1, y: 1}\nb:\n  <<: [{y: 3}, *a]\n  x: 2", "a/x=1|a/y=1|b/x=2|b/y=3")]
    [InlineData("# c\r\nexport A__B = x y # c\r\n__C=a#b\r\nD= # c\r\nE=$HOME", "A/B=x y|__C=a#b|D=|E=$HOME")]
    [InlineData("A='one \r\n#\\n' # c\nB=\"\\\"\\n\\d\"\nC={\"a\": 1}", "A=one \n#\\n|B=\"\n\\d|C={\"a\": 1}")]
    [InlineData("a: []\nb:\nc: [~, {x: ~}, y]\nd: {}", "a=|c/0=|c/1=|c/2=y")]
    [InlineData("// c\n{\"a\": 1}", "a=1")]
    [InlineData("# nothing", "")]
    public void Values_stay_as_they_are_spelled(string text, string expected) =>
        Assert.Equal(expected, string.Join('|', Read(text).Settings.Select(each => $"{each.Path}={each.Value}")));

    [Theory]
    [InlineData("a: 1\na: 2", "Line 2: 'a' is already set on line 1")]
    [InlineData("a: 1\n---\nb: 2", "Line 3: a second YAML document")]
    [InlineData("a: 1\nb: !secret c", "Line 2: the tag after ! is")]
    [InlineData("a: 1\nb: &b [*b]", "Line 2: invalid YAML")]
    [InlineData("a:\n\tb: 1\n", "Line 2: invalid YAML")]
    [InlineData("a:\n  b: 1\n\tc: 1\n", "Line 3: invalid YAML")]
    [InlineData("a: 1\n<<: 2", "Line 2: << can only merge")]
    [InlineData("A=1\nB", "Line 2: expected NAME=value")]
    [InlineData("A=1\nA=2", "Line 2: 'A' is already set")]
    [InlineData("A=1\nB='x\ny", "Line 2: the quote ' is never closed")]
    [InlineData("A='x\nB='y'", "Line 1: the quote ' is closed on line 2")]
    [InlineData("A=1\nB=\0", "Line 2: a variable cannot contain NUL")]
    public void Bad_input_names_its_line(string text, string message) =>
        Assert.StartsWith(message, FaultOf(text), StringComparison.Ordinal);

    [Fact]
    public void Depth_keys_and_aliases_are_bounded()
    {
        Assert.Contains("nested", FaultOf("{\"a\":" + new string('[', 100_000)), StringComparison.Ordinal);
        Assert.Contains("nested", FaultOf("a: " + new string('[', 100) + new string(']', 100)), StringComparison.Ordinal);
        Assert.Contains("nested", FaultOf("a0: &0 {}\n" + Lines(100, n => $"a{n}: &{n} [*{n - 1}]")), StringComparison.Ordinal);
        Assert.Contains("elements", FaultOf("a0: &0 {}\n" + Lines(40, n => $"a{n}: &{n} [*{n - 1}, *{n - 1}]")), StringComparison.Ordinal);
        Assert.Contains("16 MiB", FaultOf($"a: &a {new string('x', 10_000)}\n" + Lines(2000, n => $"a{n}: *a")), StringComparison.Ordinal);
        Assert.StartsWith("Line 4097:", FaultOf(Lines(5000, n => $"A{n}=")), StringComparison.Ordinal);

        static string Lines(int count, Func<int, string> line) => string.Join('\n', Enumerable.Range(1, count).Select(line));
    }

    [Fact]
    public void Every_format_reads_back_without_a_difference()
    {
        string[] paths =
        [
            "a", "a/b", "A", "a/", "a//c", "d-e", "f__g", "h:i", "<<", "null", "j/1", "$(k) l", "ü", "m/0", "m/00",
            "a%2Fb", "a/%2F", "a/n%2Fo", "a/p%2fq",
        ];
        string[] values =
            ["", " ", "null", "~", "no", "010", "a: b", "a #b", "it's $x `y` \\n \"", "a\r\nb", "a\nb\n", "\n", "🦦\u2028\u0085"];
        var stored = Stored([.. paths.Select(path => (path, "1")), .. values.Select((value, at) => ($"list/{at}", value))]);
        Assert.All(Enum.GetValues<DocumentFormat>(), format =>
            Assert.Empty(new SettingsPlan(stored, Read(DocumentFile.Write(stored, format)), prunes: true).Changes));
    }

    [Theory]
    [InlineData("a-b", "1", "are both the variable a_b")]
    [InlineData("", "1", "has no name")]
    public void A_key_that_cannot_be_a_variable_is_refused(string path, string value, string message) => Assert.Contains(
        message, Assert.Throws<LutraException>(Stored([("a_b", "1"), (path, value)]).ToVariables).Message, StringComparison.Ordinal);

    private static SettingsDocument Read(string text) => DocumentFile.Read(Encoding.UTF8.GetBytes(text), format: null);

    private static string FaultOf(string text) => Assert.Throws<LutraException>(() => Read(text)).Message;

    private static StoredSettings Stored((string Path, string Value)[] keys) => new("p", default, keys.Select(
        each => new KeyValue(Encoding.UTF8.GetBytes($"p/{each.Path}"), Encoding.UTF8.GetBytes(each.Value), default, default, 1)));
}
