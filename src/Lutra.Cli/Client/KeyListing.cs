using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using Lutra.Secrets;

namespace Lutra.Cli.Client;

/// <summary>Prints the keys of a range, for <c>keys</c> and <c>get --prefix</c>.</summary>
internal static class KeyListing
{
    private const int PageSize = 1000;

    /// <param name="secrets">Null: print secrets as they are stored.</param>
    /// <returns>The number of keys.</returns>
    public static async Task<int> PrintAsync(
        ILutraClient client, RangeOperation range, ReadOptions options, ResultWriter writer, SecretKeyRing? secrets,
        CancellationToken cancellationToken)
    {
        var found = await new RangePager(client, options) { PageKeysMax = PageSize }
            .KeysAsync(range, cancellationToken)
            .Select(each => secrets?.Decrypt(each) ?? each)
            .ToListAsync(cancellationToken);
        if (writer.IsJson)
            ResultWriter.Json(new JsonArray([.. found.Select(each => ResultWriter.Json(each, withValue: !range.KeysOnly))]));
        else if (range.KeysOnly)
            found.ForEach(each => Console.Out.WriteLine(ResultWriter.Text(each.Key.Span)));
        else
            writer.Rows(["key", "value", "revision"], found.Select(RowOf));
        return found.Count;
    }

    private static string[] RowOf(KeyValue found) =>
        [ResultWriter.Text(found.Key.Span), ResultWriter.Text(found.Value.Span), found.ModRevision.ToString()];
}
