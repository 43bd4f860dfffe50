using System.Text;

namespace Lutra.Settings.Documents;

/// <summary>Counts keys, and remembers their names for a message.</summary>
/// <param name="namedMax">Further keys are only counted.</param>
internal sealed class KeyNames(int namedMax = int.MaxValue)
{
    /// <summary>Enough for a message that only gives examples.</summary>
    public const int Few = 20;

    private readonly List<string> named = [];

    public long Count { get; private set; }

    public void Add(ReadOnlySpan<byte> key)
    {
        if (++Count <= namedMax)
            named.Add(SettingNames.Quote(Encoding.UTF8.GetString(key)));
    }

    /// <returns>Null without a key.</returns>
    public string? Sentence(string beginning) =>
        Count == 0 ? null : $"{beginning}: {string.Join(", ", named)}{(Count > namedMax ? $" and {Count - namedMax} more" : "")}.";
}
