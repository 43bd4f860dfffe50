using System.Text.Json;

namespace Lutra.Settings.Copies;

/// <summary>Tells what <see cref="ImportReader"/> should read from a settings file, which may have the same names.</summary>
internal static class ExportFormats
{
    private static readonly string[] EntryNames =
        ["key", "key_base64", "value", "value_base64", "ttl", "lease", "revision", "create_revision", "mod_revision", "version"];

    // Documents that the console exported have only strings.
    private const string BooleanMore = "more: true or false";

    /// <param name="start">The beginning of a file, as UTF-8 without a byte order mark.</param>
    public static bool IsExport(ReadOnlySpan<byte> start)
    {
        var names = NamesOf(start);
        var isOneEntry = names is not null && names.IsSubsetOf(EntryNames) && !start.Trim("\r\n "u8).Contains((byte)'\n')
            && names.Overlaps(["key", "key_base64"]) && names.Overlaps(["value", "value_base64"]);
        return names is null || isOneEntry || IsResponse(start);
    }

    /// <summary>Whether it is the output of <c>etcdctl get -w json</c> or of <c>GET /keys</c>.</summary>
    /// <inheritdoc cref="IsExport" path="/param"/>
    public static bool IsResponse(ReadOnlySpan<byte> start) => NamesOf(start) is { } names
        && (names.IsSupersetOf(["header", "header/cluster_id"]) || names.IsSupersetOf(["header", "header/revision", "kvs"])
            || names.IsSupersetOf(["revision", "count", BooleanMore, "keys"]));

    /// <returns>The names at the top level and in its header; null if the text is a list or several objects.</returns>
    private static HashSet<string>? NamesOf(ReadOnlySpan<byte> start)
    {
        var reader = new Utf8JsonReader(start, isFinalBlock: false, new JsonReaderState(ImportReader.Options));
        var (names, section, objects) = (new HashSet<string>(StringComparer.Ordinal), "", 0);
        try
        {
            while (reader.Read())
            {
                switch (reader.TokenType, reader.CurrentDepth)
                {
                    case (JsonTokenType.StartArray, 0):
                    case (JsonTokenType.StartObject, 0) when ++objects > 1:
                        return null;
                    case (JsonTokenType.PropertyName, 1):
                        names.Add(section = reader.GetString()!);
                        break;
                    case (JsonTokenType.True or JsonTokenType.False, 1) when section == "more":
                        names.Add(BooleanMore);
                        break;
                    case (JsonTokenType.PropertyName, 2) when section == "header":
                        names.Add($"header/{reader.GetString()}");
                        break;
                }
            }
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            // The reader of the format names the line.
        }

        return names;
    }
}
