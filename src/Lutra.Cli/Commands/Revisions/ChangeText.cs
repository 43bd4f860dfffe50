using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Protocol.History;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>How history, diff, undo and revert print changes and values.</summary>
internal static class ChangeText
{
    private const int ShortValueBytes = DiffView.ShortValueBytes;

    public static string TypeOf(KeyChange change) => HistoryNames.Types[(int)change.Kind];

    /// <summary>Follows a value in a table; empty without a lease.</summary>
    public static string LeaseNote(KeyValue? version) => version is { Lease: not 0 } ? $"  (lease {version.Lease})" : "";

    /// <summary>The column that <c>--leases</c> adds to plain output.</summary>
    public static string LeaseColumn(KeyValue? version) => version is { Lease: not 0 } ? $"\t{version.Lease}" : "\t-";

    /// <summary>In the local time zone, in a form that <c>--at</c> accepts.</summary>
    public static string TimeOf(KeyChange change) => change.Time is { } time ? PointInTime.Format(time.ToLocalTime()) : "-";

    public static string UserOf(KeyChange change) => change.User is { } user ? ResultWriter.Text(user) : "-";

    public static string Whole(KeyValue? version) => version is null ? "" : ResultWriter.Text(version.Value.Span);

    /// <summary>The beginning of a value, for people.</summary>
    public static string Short(KeyValue version) => Short(version, version.KeyText());

    /// <inheritdoc cref="DiffView.Masked(KeyValue, string?)"/>
    public static string Short(KeyValue version, string? names)
    {
        var value = DiffView.MaskedStart(version, names, ShortValueBytes + 1).Span;
        if (value.Length <= ShortValueBytes)
            return value.IsEmpty ? "(empty)" : ResultWriter.Text(value);

        // Not within a character.
        var end = ShortValueBytes;
        while (end > ShortValueBytes - 3 && (value[end] & 0xc0) == 0x80)
            end--;
        return $"{ResultWriter.Text(value[..end])}... ({version.Value.Length} bytes)";
    }

    public static JsonObject Json(KeyChange change, bool withValues = true)
    {
        var json = new JsonObject { ["revision"] = change.Revision.Value };
        if (change.Time is { } time)
            json["time"] = PointInTime.Format(time.ToUniversalTime());
        if (change.User is { } user)
            json["user"] = user;
        json["type"] = TypeOf(change);
        json["kv"] = ResultWriter.Json(change.Current, withValues && change.Kind == ChangeKind.Put);
        if (change.Previous is { } previous)
            json["previous"] = ResultWriter.Json(previous, withValues);
        return json;
    }

    public static JsonObject Json(KeyDifference difference, bool withValues = true)
    {
        var json = new JsonObject { ["type"] = ResultWriter.TypeOf(difference) };
        if (difference.Before is { } before)
            json["before"] = ResultWriter.Json(before, withValues);
        if (difference.After is { } after)
            json["after"] = ResultWriter.Json(after, withValues);
        return json;
    }
}
