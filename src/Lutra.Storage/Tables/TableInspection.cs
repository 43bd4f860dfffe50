using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables;

/// <summary>Verifies the tables of a folder completely. Changes nothing.</summary>
internal static class TableInspection
{
    /// <summary>Reads every table in the manifest, newest first.</summary>
    /// <exception cref="DiskException">The manifest is missing or damaged, so the tables of the state are unknown.</exception>
    public static IEnumerable<InspectedTable> Run(IFiles files)
    {
        ArgumentNullException.ThrowIfNull(files);
        foreach (var table in ManifestFile.Read(files).Tables)
            yield return new InspectedTable($"{files.Location}/{table.Path}", table.LengthBytes, FaultOf(files, table));
    }

    private static string? FaultOf(IFiles files, ManifestTable table)
    {
        try
        {
            using var verification = TableVerification.Begin(files, table.Path);
            while (verification.Advance() == Work.Unfinished)
            {
                // The next part of the table.
            }
            return verification.LengthBytes == table.LengthBytes && verification.Checksum == table.Checksum
                ? null : "the table does not match the manifest";
        }
        catch (DiskException fault)
        {
            return fault.Message;
        }
    }
}

/// <param name="Fault">The reason why it is damaged; null if it is not.</param>
internal sealed record InspectedTable(string Path, long LengthBytes, string? Fault);
