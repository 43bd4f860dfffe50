using System.CommandLine;
using System.Text;
using Lutra.Abstractions.Text;
using Lutra.Recipes.Keys;

namespace Lutra.Cli.Client;

/// <summary>Completes a key to the end of its next folder, as a shell completes a path.</summary>
internal static class KeyCompletion
{
    private const int NamesMax = 500;
    private const int PageKeys = 100;

    public static bool TakesKey(Symbol symbol) =>
        symbol is Argument { Name: "key" or "prefix" or "source" or "target" or "other" } or Option { Name: "--prefix" }
            or Option { Name: "--from" or "--to", HelpName: "KEY" };

    /// <summary>Leaves out names that are not printable. The list ends early if it is long, at the deadline, or at an error.</summary>
    public static async Task<IReadOnlyList<string>> NamesAsync(ILutraClient client, string typed, CancellationToken deadline)
    {
        var prefix = Encoding.UTF8.GetBytes(typed);
        var rest = KeyRange.Prefix(prefix);
        var names = new SortedSet<string>(StringComparer.Ordinal);
        try
        {
            while (names.Count < NamesMax)
            {
                var page = await client.RangeAsync(new RangeOperation(rest, PageKeys, KeysOnly: true), new(Consistency.Local), deadline);
                foreach (var key in page.KeyValues.Select(each => each.Key))
                {
                    var slash = key.Span[prefix.Length..].IndexOf((byte)'/');
                    var name = slash < 0 ? key : key[..(prefix.Length + slash + 1)];
                    if (PrintableText.Of(name.Span) is var text && text == Encoding.UTF8.GetString(name.Span))
                        names.Add(text);
                    rest = rest with { From = slash < 0 ? RangePager.KeyAfter(key) : KeyRange.Prefix(name).End!.Value };
                }

                if (!page.More)
                    return [.. names];
            }
        }
        catch (Exception fault) when (fault is LutraException or OperationCanceledException)
        {
            // A message would garble the line that is being typed.
        }

        // A shell inserts what all candidates begin with, which the missing ones may not. The typed text among them prevents that.
        return names.Count > 0 ? [typed, .. names] : [];
    }
}
