using Lutra.Storage.Files;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Log.Slots;

namespace Lutra.Storage.Log.Recovery;

/// <summary>
/// Creates the files of a new log. The start file gets its name last: without it creation begins again, with it every file must exist. So a
/// lost hard state is never mistaken for a new node.
/// </summary>
internal static class LogCreation
{
    public static void CreateIfMissing(IFiles files, LogIdentity identity)
    {
        files.CreateDirectory(SegmentName.Folder);
        files.SyncDirectory("");
        if (files.Exists(LogStart.Path))
            return;
        RequireNoRemains(files, identity);
        foreach (var name in files.List(SegmentName.Folder))
            files.Delete($"{SegmentName.Folder}/{name}");
        HardStateFile.Create(files, identity).Dispose();
        files.SyncDirectory(SegmentName.Folder);
        Span<byte> value = stackalloc byte[LogStart.ValueBytes];
        LogStart.OfNewLog.Write(value);
        SlotFile.Create(files, LogStart.UnfinishedPath, LogStart.Magic, identity, value).Dispose();
        files.Rename(LogStart.UnfinishedPath, LogStart.Path);
        files.SyncDirectory(SegmentName.Folder);
    }

    private static void RequireNoRemains(IFiles files, LogIdentity identity)
    {
        if (files.Exists(HardStateFile.Path) && HoldsHardState(files, identity))
            throw new DamagedFileException($"{files.Location}/{LogStart.Path}", 0,
                "the file is missing, although the node has stored a term or vote");
        if (files.List(SegmentName.Folder).Any(name => SegmentName.TryParse(name, out _)))
            throw new DamagedFileException($"{files.Location}/{LogStart.Path}", 0, "the file is missing, although log segments exist");
    }

    // An interrupted creation leaves an initial or incomplete file.
    private static bool HoldsHardState(IFiles files, LogIdentity identity)
    {
        try
        {
            using var slots = HardStateFile.Open(files, identity);
            return HardStateFile.Read(slots.Value) != default;
        }
        catch (DamagedFileException)
        {
            return false;
        }
    }
}
