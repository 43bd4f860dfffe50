using System.Text;

namespace Lutra.Settings.Documents;

/// <summary>Counts any number of keys, and remembers the first ones for a message.</summary>
internal sealed class KeyNames
{
    private const int NamedMax = 20;

    private readonly List<string> named = [];

    public long Count { get; private set; }

    public void Add(ReadOnlySpan<byte> key)
    {
        if (++Count <= NamedMax)
            named.Add(SettingNames.Quote(Encoding.UTF8.GetString(key)));
    }

    /// <returns>Null without a key.</returns>
    public string? Sentence(string beginning) =>
        Count == 0 ? null : $"{beginning}: {string.Join(", ", named)}{(Count > NamedMax ? $" and {Count - NamedMax} more" : "")}.";
}
