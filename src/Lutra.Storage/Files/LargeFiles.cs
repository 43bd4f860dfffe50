using Lutra.Storage.Scheduling;

namespace Lutra.Storage.Files;

/// <summary>
/// Deletes files piece by piece. The kernel frees a whole file in one go, and lets nothing else run on that processor meanwhile, not even
/// the sync of another file. A crash may leave a shorter file, so nothing may need it any more.
/// </summary>
internal static class LargeFiles
{
    private const long PieceBytes = 1 << 20;
    private const int PiecesPerStep = 4;

    /// <summary>Removes the last few pieces, and the file once nothing else is left.</summary>
    public static Work AdvanceDeletion(this IFiles files, string path)
    {
        using (var file = files.Open(path, writable: true))
        {
            for (var (left, pieces) = (file.Length - PieceBytes, 1); left > 0; left -= PieceBytes, pieces++)
            {
                file.SetLength(left);
                if (pieces == PiecesPerStep)
                    return Work.Unfinished;
            }
        }
        files.Delete(path);
        return Work.Finished;
    }

    public static void DeleteInPieces(this IFiles files, string path)
    {
        while (files.AdvanceDeletion(path) == Work.Unfinished)
        {
        }
    }
}
