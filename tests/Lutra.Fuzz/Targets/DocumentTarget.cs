using System.Text;
using Lutra.Cli.Documents;
using Lutra.Settings.Documents;

namespace Lutra.Fuzz.Targets;

/// <summary>A settings file. Its keys must survive being written in each format and applied again.</summary>
internal sealed class DocumentTarget(DocumentFormat format) : FuzzTarget
{
    public override string Name => $"document.{format.ToString().ToLowerInvariant()}";

    public override int Share => 5;

    // Two bytes can be an element, with its node, path and tokens.
    public override int AllocatedBytesPerByte => 1000;

    public override IReadOnlyList<string> Words { get; } =
    [
        "{", "}", "[", "]", ",", ": ", "- ", "\"", "'", "\\", "\\n", "\\r", "\\u0000", "\\ud800", "\u0085", "\u2028", "\uFEFF", "🦦",
        "\n", "\r\n", "\t", " #", "/", "__", "=", "$", "null", "~", "&a ", "*a", "<<: ", "!!str ", "---\n", "...\n", "|\n", "? ",
    ];

    public override byte[] Example(Random random) => Encoding.UTF8.GetBytes(format switch
    {
        DocumentFormat.Json => """{"Mail": {"/": "on", "Hosts": ["a b", {"Port": 1.10}], /* c */ "Text": "one\ntwo\n"}, "A:B": null,}""",
        DocumentFormat.Yaml => "base: &a\n  on: no # c\nmail:\n  <<: *a\n  hosts: [a, 'b c', \"d\"]\n  text: |\n    one\n    two\n",
        _ => "# c\nexport MAIL__HOST=a # c\nTEXT=\"one\\n'two'\"\nKEY='one\ntwo'\nEMPTY=\n",
    });

    public override void Parse(byte[] input)
    {
        var plan = new SettingsPlan(new StoredSettings("p", default, []), DocumentFile.Read(input, format), prunes: false);
        var stored = new StoredSettings("p", default, plan.Changes.Select(change => change.After!));
        foreach (var other in Enum.GetValues<DocumentFormat>())
            Require(Bed(() => ReadsBack(stored, other)), $"the keys differ after they are written as {other}");
    }

    public override bool IsDeclared(Exception exception) =>
        exception is LutraException { Error: LutraError.InvalidArgument or LutraError.TooLarge };

    private static bool ReadsBack(StoredSettings stored, DocumentFormat format)
    {
        var written = Encoding.UTF8.GetBytes(DocumentFile.Write(stored, format));
        try
        {
            return new SettingsPlan(stored, DocumentFile.Read(written, format), prunes: false) is { Changes: [], Kept: [] };
        }
        catch (LutraException)
        {
            return false;
        }
    }
}
