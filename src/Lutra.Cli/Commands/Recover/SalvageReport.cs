using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using Lutra.Hosting;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Recover;

/// <summary>Prints what is left out of a corrupt folder.</summary>
internal static class SalvageReport
{
    private const int ListedMax = 50;

    public static void Show(Recovery recovery)
    {
        if (recovery.Salvaged is not { State: var state } salvage)
            return;
        var output = Console.Out;
        output.WriteLine($"{salvage.Folder} is corrupt, or was copied while its node ran: {recovery.SalvageCause}.");
        output.WriteLine($"Its state at revision {state.Revision} can be salvaged, with {Plural.Of(state.Keys, "key")}.");
        output.WriteLine(salvage.Last.Index < salvage.KnownEnd
            ? $"LATER WRITES ARE LOST. Log entries {salvage.Last.Index.Next} to {salvage.KnownEnd} are left out, so keys have the values "
                + "that they had before."
            : "Later writes, if there were any, are not in this directory.");
        if (state.HasLostUsers)
            output.WriteLine("USERS AND ROLES ARE LEFT OUT, if there were any.");
        if (state.IsLocked)
        {
            output.WriteLine("Authentication is enabled, and root has no password. To set one, create the file "
                + $"{PasswordReset.FileName} in the new --dir, and start the node with {OptionTable.InitialRootPasswordFile.Flag}.");
            output.WriteLine("Certificates with a SPIFFE ID have no rights until you apply your access file with --prune.");
        }

        if (state.RenumberedKeys is { } renumbered)
        {
            output.WriteLine("Writes to unreadable keys were replayed. That changed the version and create revision of "
                + $"{Plural.Of(renumbered.Count, "key")}, later revisions may be higher, and more keys may be lost than are counted.");
        }

        if (state.HasLostCounts)
            output.WriteLine("The numbers of keys and leases are unreadable, so more may be lost than are counted.");
        var mayHaveLostKeys = state.LostKeyCount > 0 || state.HasLostCounts || state.RenumberedKeys is not null;
        output.WriteLine($"Left out as unreadable: {Plural.Of(state.LostKeyCount, "key")}, {Plural.Of(state.LostLeaseCount, "lease")}.");
        string[] lost =
        [
            .. state.LostRanges
                .Select(range => $"keys in {range.Path} from {Quoted(range.From, "the first")} to {Quoted(range.Through, "the last")}")
                .Concat(state.LostKeys.Select(key => Quoted(key, ""))).Take(mayHaveLostKeys ? ListedMax + 1 : 0),
        ];
        foreach (var line in lost.Take(ListedMax))
            output.WriteLine($"  {line}");
        if (lost.Length > ListedMax)
            output.WriteLine("  and more; the JSON output lists all of them.");
    }

    public static JsonObject? Json(Recovery recovery) => recovery.Salvaged is not { State: var state } salvage ? null : new JsonObject
    {
        ["cause"] = recovery.SalvageCause,
        ["lost_entries"] = salvage.KnownEnd.Value - salvage.Last.Index.Value,
        ["lost_users"] = state.HasLostUsers,
        ["lost_counts"] = state.HasLostCounts,
        ["lost_leases"] = state.LostLeaseCount,
        ["lost_keys"] = state.LostKeyCount,
        ["keys_base64"] = Base64(state.LostKeys),
        ["renumbered_keys_base64"] = state.RenumberedKeys is { } renumbered ? Base64(renumbered) : null,
        ["ranges"] = new JsonArray([.. state.LostRanges.Select(range => new JsonObject
        {
            ["table"] = range.Path,
            ["from_base64"] = Convert.ToBase64String(range.From),
            ["through_base64"] = Convert.ToBase64String(range.Through),
        })]),
    };

    private static JsonArray Base64(IEnumerable<byte[]> keys) => new([.. keys.Select(key => (JsonNode)Convert.ToBase64String(key))]);

    private static string Quoted(byte[] key, string ifEmpty) =>
        key.Length == 0 ? ifEmpty : $"\"{JsonEncodedText.Encode(Encoding.UTF8.GetString(key))}\"";
}
